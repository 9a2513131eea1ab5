// A cluster of processes that can be killed one by one. Each node has a simulated host.
import { execFile, spawn } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { access, callApi, program } from "../dev/cluster.mjs";
import { eventually } from "./eventually.mjs";

const run = promisify(execFile);

/** Returns distinct unused ports. */
async function freePorts(count) {
  const servers = await Promise.all(Array.from({ length: count }, () => new Promise((open) => {
    const server = createServer().listen(0, "127.0.0.1", () => open(server));
  })));
  const ports = servers.map((server) => server.address().port);
  await Promise.all(servers.map((server) => new Promise((closed) => server.close(closed))));
  return ports;
}

const configuration = (name, others, directory, [peer, api]) => `
[cluster]
name = "tested"
expect = ${JSON.stringify(others)}
timing = "relaxed"
[node]
name = "${name}"
data_directory = "${directory}/${name}"
peer_address = "127.0.0.1:${peer}"
api_address = "127.0.0.1:${api}"
[[host]]
name = "host-${name}"
driver = "simulator"
cpus = 16
memory_mib = 65536
disk_mib = 1000000
`;

/** Starts a node for each name. The first one creates the cluster, with these options for `novacron init`. */
export const startNodes = (names, ...options) => startConfigured(names, "", options);

/** Like `startNodes`, with more sections for each node's configuration. */
export async function startConfigured(names, sections, options = []) {
  const [first, ...others] = names;
  const directory = await mkdtemp(join(tmpdir(), "novacron-nodes-"));
  const ports = await freePorts(2 * names.length);
  const files = Object.fromEntries(names.map((name) => [name, join(directory, `${name}.toml`)]));
  await Promise.all(names.map((name, index) => writeFile(files[name], configuration(name, others, directory, ports.slice(2 * index)) + sections)));
  const nodes = {};
  const begin = (name) => (nodes[name] = spawn(program, ["run", "-c", files[name]], { stdio: "ignore" }));
  const kill = (name) => new Promise((ended) => nodes[name].on("exit", ended) && nodes[name].kill("SIGKILL"));

  const file = join(directory, "access.json");
  const { stdout } = await run(program, ["init", "-c", files[first], "--access-out", file, ...options], { cwd: directory });
  begin(first);
  const tokens = [...stdout.matchAll(/ncj\.\S+/g)].map(([token]) => token);
  const cluster = { ...(await access(file)), endpoints: ports.filter((_, index) => index % 2).map((port) => `127.0.0.1:${port}`) };
  await until(cluster, ({ leader }) => leader);
  for (const [index, name] of others.entries()) {
    await run(program, ["join", "-c", files[name], tokens[index]], { cwd: directory });
    begin(name);
  }
  await until(cluster, ({ nodes, hostsReady }) => hostsReady === names.length && nodes.filter(({ role }) => role !== "learner").length === names.length);

  const end = async () => {
    await Promise.all(names.filter((name) => nodes[name]?.exitCode === null && !nodes[name].signalCode).map(kill));
    await rm(directory, { recursive: true, force: true });
  };
  return { ...cluster, file, kill, begin, end };
}

/** Polls the cluster's status until `test` passes. */
function until(cluster, test) {
  const read = () => callApi(cluster, { path: "/v1/cluster" }).then(async (response) => JSON.parse(await response.text()), (error) => error);
  return eventually(`the cluster to pass ${test}`, read, (state) => state.nodes && test(state));
}
