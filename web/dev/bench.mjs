// Measures the pages against their targets: `node dev/bench.mjs [ROWS]`, such as `1,2`. NOVACRON names the program, best one with
// optimizations.
import { readFile } from "node:fs/promises";
import { connect } from "node:http2";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { chromium } from "playwright-core";
import { startNodes } from "../test/nodes.mjs";
import { environment, write } from "./report.mjs";
import { callApi, start } from "./cluster.mjs";
import { serve } from "./server.mjs";

const web = dirname(dirname(fileURLToPath(import.meta.url)));
const sleep = (ms) => new Promise((wake) => setTimeout(wake, ms));
const rounds = async (count, measure) => {
  const figures = [];
  for (let round = 0; round < count; round++) figures.push(await measure(round));
  return figures;
};

/** Each row's title, the function that measures it, and its bottleneck. */
const ROWS = {
  1: ["Script and style, gzipped, without console and screen", sizes],
  2: ["First paint, beside an empty page of the same server", firstPaint],
  3: ["10,000 VMs", manyVms],
  4: ["Open pages while nothing happens", idlePages, "No event reports the health of the nodes, so each visible page asks for it every 5 seconds. A hidden page ends its stream after a minute, and then sends no requests."],
  5: ["A node is killed", killedNode],
};

async function sizes() {
  const packed = async (...files) => {
    const each = await Promise.all(files.map(async (file) => gzipSync(await readFile(join(web, "dist", file)), { level: 9 }).length));
    return [each.reduce((sum, size) => sum + size) / 1000];
  };
  const first = ["app.js", "chunk.js", "style.css"];
  return [
    { what: "what the first page needs", unit: "kB", ours: await packed(...first), most: 60 },
    { what: "all pages", unit: "kB", ours: await packed(...first, "more.js") },
  ];
}

/** Served beside the pages, at /empty. */
const EMPTY = { "empty.html": "<!doctype html><title>Empty</title><p>Empty" };

/** Opens a page that has signed in at a cluster, and closes it after `use`. */
async function withPage(cluster, use) {
  const { address, code, end } = await serve(cluster.file, 0, EMPTY);
  const page = await (await browser.newContext({ viewport: { width: 1280, height: 800 } })).newPage();
  try {
    await page.goto(`${address}/${code}`);
    await page.waitForSelector("main h1");
    return await use(page, address);
  } finally {
    await page.context().close();
    end();
  }
}

async function firstPaint() {
  const cluster = await start("--nodes", "1", "--hosts", "3", "--seed-vms", "20");
  const figures = await withPage(cluster, (page, address) => {
    const paint = async (path) => {
      await page.goto(address + path);
      const entry = () => performance.getEntriesByName("first-contentful-paint")[0]?.startTime;
      return (await page.waitForFunction(entry)).jsonValue();
    };
    // Alternate, so that both run under the same load.
    return rounds(15, async () => [await paint("/"), await paint("/empty")]);
  });
  await cluster.end();
  return [{ what: "overview", unit: "ms", ours: figures.map(([ours]) => ours), peer: "empty page", beside: figures.map(([, beside]) => beside), times: 1.5 }];
}

const VMS = 10_000;
const JUMPS = 60;

async function manyVms() {
  const cluster = await start("--nodes", "1", "--hosts", "100", "--seed-vms", String(VMS));
  const running = async () => JSON.parse(await (await callApi(cluster, { path: "/v1/projects/-/vms?counts=true&page.pageSize=1" })).text()).counts.phases.running;
  while ((await running()) !== VMS) await sleep(1000);
  const taken = await withPage(cluster, (page, address) => rounds(5, () => lookThrough(page, address)));
  await cluster.end();
  const of = (name) => taken.map((round) => round[name]);
  return [
    { what: "until the first rows", unit: "s", ours: of("first"), most: 0.5 },
    { what: "until all are there", unit: "ms of CPU", ours: of("all"), most: 300 },
    { what: `a scrolled screen, of ${JUMPS}`, unit: "ms of CPU", ours: of("screen"), most: 16 },
    { what: "the same, scripts alone", unit: "ms of CPU", ours: of("script") },
    { what: "screens with a blank row", unit: "", ours: of("blank"), most: 0 },
    { what: "a filter over all", unit: "ms of CPU", ours: of("filter"), most: 50 },
    { what: "memory of the scripts", unit: "MB", ours: of("memory"), most: 15 },
  ];
}

/** Opens the table, scrolls through it and filters it. */
async function lookThrough(page, address) {
  await page.goto(`${address}/empty`);
  const tools = await page.context().newCDPSession(page);
  await tools.send("Performance.enable", { timeDomain: "threadTicks" });
  const worked = async () => {
    const { metrics } = await tools.send("Performance.getMetrics");
    return Object.fromEntries(metrics.map(({ name, value }) => [name, value]));
  };
  /** The main thread's busy time until `done`, ms. */
  const cost = async (act) => {
    const before = await worked();
    const result = await act();
    const after = await worked();
    return { result, cpu: 1000 * (after.TaskDuration - before.TaskDuration), script: 1000 * (after.ScriptDuration - before.ScriptDuration) };
  };
  const count = (words) => page.getByText(words, { exact: true }).waitFor();
  const first = page.waitForFunction(() => document.querySelector("tr[aria-rowindex]") && performance.now(), null, { polling: "raf" });
  const loaded = await cost(async () => {
    await page.goto(`${address}/vms`);
    await count("10,000 in total");
  });
  const scrolled = await cost(() => page.evaluate(scrollThrough, JUMPS));
  const filtered = await cost(async () => {
    await page.getByLabel("Filter VMs").fill("seed-0042");
    await count("10 of 10,000");
  });
  await tools.send("HeapProfiler.collectGarbage");
  const memory = (await worked()).JSHeapUsedSize / 1e6;
  await tools.detach();
  return { first: (await (await first).jsonValue()) / 1000, all: loaded.cpu, screen: scrolled.cpu / JUMPS, script: scrolled.script / JUMPS, blank: scrolled.result, filter: filtered.cpu, memory };
}

/** In the page: jumps from its top to its end, and counts the screens whose middle shows no row. */
async function scrollThrough(jumps) {
  const main = document.querySelector("main");
  const { left, top, width, height } = main.getBoundingClientRect();
  let blank = 0;
  for (let jump = 1; jump <= jumps; jump++) {
    main.scrollTop = (jump * (main.scrollHeight - main.clientHeight)) / jumps;
    await new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)));
    if (!document.elementFromPoint(left + width / 2, top + height / 2)?.closest("tr[aria-rowindex]")) blank++;
  }
  return blank;
}

const PAGES = 500;
const DURATION_S = 20;

async function idlePages() {
  const cluster = await start("--nodes", "1", "--hosts", "3", "--seed-vms", "100");
  await sleep(5000);
  const alone = await rounds(2, () => load(cluster.pid));
  const { revision } = JSON.parse(await (await callApi(cluster, { path: "/v1/cluster" })).text());
  const pages = [];
  // A few at a time, because each needs a TLS handshake.
  while (pages.length < PAGES) pages.push(...(await Promise.all(Array.from({ length: 50 }, () => openPage(cluster, revision)))));
  await sleep(5000);
  const before = pages.reduce((sum, page) => sum + page.bytes(), 0);
  const open = await rounds(2, () => load(cluster.pid));
  const bytes = (pages.reduce((sum, page) => sum + page.bytes(), 0) - before) / PAGES / (2 * DURATION_S);
  pages.forEach((page) => page.close());
  await cluster.end();
  return [
    { what: `${PAGES} open pages`, unit: "% of a core, the node", ours: open, peer: "none", beside: alone, times: 1.1 },
    { what: "each of them", unit: "bytes per s", ours: [bytes] },
  ];
}

/** How much of a core a process uses, in percent. */
async function load(pid) {
  const ticks = async () => {
    const [user, system] = (await readFile(`/proc/${pid}/stat`, "utf8")).split(") ")[1].split(" ").slice(11, 13);
    return Number(user) + Number(system);
  };
  const before = await ticks();
  await sleep(1000 * DURATION_S);
  return ((await ticks()) - before) / DURATION_S;
}

function isOk({ ":status": status }) {
  if (status !== 200) throw new Error(`a node has answered with ${status}`);
}

/** Sends the requests of an idle, visible page to a node. */
async function openPage({ endpoints, authority, server_name: name, bearer }, revision) {
  const session = connect(`https://${endpoints[0]}`, { ca: authority, servername: name });
  let bytes = 0;
  const get = (path, accept) =>
    session.request({ ":path": path, authorization: `Bearer ${bearer}`, accept, "accept-encoding": "gzip" }).on("response", isOk).on("data", (part) => (bytes += part.length));
  const events = get(`/v1/events:watch?sinceRevision=${revision}`, "text/event-stream");
  await new Promise((answered, failed) => events.on("response", answered).on("error", failed));
  const clock = setInterval(() => get("/v1/cluster", "application/json"), 5000);
  const close = () => {
    clearInterval(clock);
    session.destroy();
  };
  return { bytes: () => bytes, close };
}

async function killedNode() {
  const noticed = await rounds(3, async () => {
    const cluster = await startNodes(["n1", "n2", "n3"]);
    const seconds = await withPage(cluster, async (page) => {
      await page.getByRole("heading", { name: "All is well." }).waitFor();
      const began = performance.now();
      // The first node is the leader.
      await cluster.kill("n1");
      await page.getByRole("heading", { name: "Node n1 is unreachable" }).waitFor({ timeout: 60_000 });
      return (performance.now() - began) / 1000;
    });
    await cluster.end();
    return seconds;
  });
  return [{ what: "the leader: until the overview says so", unit: "s", ours: noticed }];
}

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox"] });
const taken = {};
for (const row of process.argv[2]?.split(",") ?? Object.keys(ROWS)) {
  taken[row] = await ROWS[row][1]();
  for (const { what, unit, ours } of taken[row]) process.stdout.write(`${row}  ${what}, ${unit}: ${ours.map((figure) => figure.toFixed(2)).join(" ")}\n`);
}
const texts = Object.fromEntries(Object.entries(ROWS).map(([row, [title, , limits]]) => [row, [title, limits]]));
await write(join(web, "../docs/testing/dashboard-benchmarks.md"), texts, environment(browser.version()), taken);
await browser.close();
