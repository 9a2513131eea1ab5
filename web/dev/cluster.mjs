// A cluster for dashboard development and tests. Like the CLI, requests use an access file, and fail over to the next
// node when one is unreachable.
import { spawn } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));

/** The program that was built in this checkout, or the one that NOVACRON names. */
export const program = process.env.NOVACRON ?? join(root, "target/debug/novacron");

/** Reads the access file that `novacron dev` and `novacron init` write. */
export const access = async (file) => JSON.parse(await readFile(file, "utf8"));

/** Starts a cluster with simulated hosts. `end` ends it and removes its data. The sample has a `link` to its dashboard. */
export async function start(...options) {
  const directory = await mkdtemp(join(tmpdir(), "novacron-web-"));
  const child = spawn(program, ["dev", "--directory", directory, ...options], { stdio: ["ignore", "pipe", "inherit"] });
  const end = async () => {
    if (child.exitCode === null && !child.signalCode) await new Promise((ended) => child.on("exit", ended) && child.kill("SIGINT"));
    await rm(directory, { recursive: true, force: true });
  };
  // Keep reading: the process would exit if its output were closed.
  let said = "";
  await new Promise((ready, failed) => {
    child.stdout.on("data", (part) => (said += part).includes("Ctrl-C ends it") && ready());
    child.on("error", failed);
    child.on("exit", () => failed(new Error(`${program} dev has ended: ${said}`)));
  });
  return { file: join(directory, "access.json"), ...(await access(join(directory, "access.json"))), pid: child.pid, link: /http:\S+/.exec(said)?.[0], end };
}

/** Sends a request to the first node that responds. The response has `text()`. */
export async function callApi(to, { path, method = "GET", headers = {}, body, signal }) {
  const last = to.endpoints.length - 1;
  for (const [index, endpoint] of to.endpoints.entries()) {
    try {
      return await send(to, endpoint, { path, method, headers, body, signal });
    } catch (error) {
      if (index === last || signal?.aborted) throw error;
    }
  }
}

function send(to, endpoint, { path, method, headers, body, signal }) {
  const [host, port] = [endpoint.slice(0, endpoint.lastIndexOf(":")), endpoint.slice(endpoint.lastIndexOf(":") + 1)];
  const options = {
    host,
    port,
    path,
    method,
    ca: to.authority,
    servername: to.server_name,
    // With this header, responses have the form that the pages get: without empty lists.
    headers: { authorization: `Bearer ${to.bearer}`, "x-novacron-ui": "1", ...headers },
    signal,
  };
  return new Promise((resolve, reject) => {
    const sent = request(options, (response) => {
      response.text = async () => {
        const parts = [];
        for await (const part of response) parts.push(part);
        return Buffer.concat(parts).toString("utf8");
      };
      resolve(response);
    });
    sent.on("error", reject);
    sent.end(body);
  });
}
