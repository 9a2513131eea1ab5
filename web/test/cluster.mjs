// A cluster with simulated hosts that is ready for a test.
import { start as startProgram } from "../dev/cluster.mjs";
import { until, untilIdle } from "./api.mjs";

/** Starts `novacron dev`, and waits until its hosts are ready and the VMs of `--seed-vms` run. The options must have `--hosts`. */
export async function start(...options) {
  const hosts = Number(options[options.indexOf("--hosts") + 1]);
  const cluster = await startProgram(...options);
  try {
    await until(cluster, "/v1/cluster", ({ hostsReady = 0 }) => hostsReady === hosts);
    await untilIdle(cluster);
  } catch (error) {
    await cluster.end();
    throw error;
  }
  return cluster;
}
