// Two clusters in one view, with an admin's credential for ber and a project viewer's for muc. The tests run in order.
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, before, test } from "node:test";
import { promisify } from "node:util";
import { access, program } from "../dev/cluster.mjs";
import { files } from "../dev/server.mjs";
import { call, until } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { WAIT_MS } from "./eventually.mjs";
import { startNodes } from "./nodes.mjs";
import { accessible, button, heading, link, row, run } from "./steps.mjs";

const DASHBOARD = ["dashboard", "--everywhere", "--print"];
const UI = { "x-novacron-ui": "1" };

let [ber, muc, home, browser, page, view] = [];
const children = [];
const cli = (...words) => promisify(execFile)(program, words, { timeout: WAIT_MS });
const hostOf = (name) => `${name}-cluster.localhost:${view.port}`;
const shows = (words) => page.getByText(words).first().waitFor();

async function addContext(name, cluster, bearer, project) {
  await writeFile(join(home, "access.json"), JSON.stringify({ ...(await access(cluster.file)), bearer, project }));
  await cli("context", "add", name, join(home, "access.json"));
}

/** Starts the command, and opens its address with the pages as they are built now. */
async function openView() {
  const child = spawn(program, DASHBOARD, { stdio: ["ignore", "pipe", "ignore"] });
  children.push(child);
  view = new URL(String(await once(child.stdout, "data", { signal: AbortSignal.timeout(WAIT_MS) })).trim());
  const prepare = (context) => context.route(/\.(js|css)$/, (route) => route.fulfill({ path: join(files, new URL(route.request().url()).pathname) }));
  page = await browser.visit(view.href, { signedIn: false, prepare });
}

/** Sends a request to the command's port. */
async function send(host, path, headers, body) {
  const sent = request({ host: "127.0.0.1", port: view.port, path, method: body ? "POST" : "GET", headers: { host, "content-type": "application/json", ...headers } });
  const [response] = await once(sent.end(body && JSON.stringify(body)), "response");
  return { status: response.statusCode, headers: response.headers, text: (await response.toArray()).join("") };
}

async function cookieOf(host) {
  const { name, value } = (await page.context().cookies()).find(({ domain }) => host.startsWith(`${domain}:`));
  return `${name}=${value}`;
}

before(async () => {
  home = process.env.XDG_CONFIG_HOME = await mkdtemp(join(tmpdir(), "novacron-contexts-"));
  ber = await start("--nodes", "1", "--hosts", "2", "--seed-vms", "2");
  muc = await start("--nodes", "1", "--hosts", "1", "--seed-vms", "1");
  await call(muc, "POST", "/v1/projects", { name: "shop" });
  await call(muc, "POST", "/v1/projects/shop/vms", { name: "till", spec: { vcpus: 1, memoryMib: 64, image: "seed" } });
  browser = await open(ber);
});
after(async () => {
  children.forEach((child) => child.kill());
  await muc.end();
  await rm(home, { recursive: true });
  await browser.end();
});

test("the command refuses to start without contexts, or with two that would share a host name", async () => {
  await assert.rejects(cli(...DASHBOARD), /novacron context add/);
  for (const name of ["BER", "ber"]) await addContext(name, ber, ber.bearer);
  await assert.rejects(cli(...DASHBOARD), /rename the context ber/);
  await cli("context", "remove", "BER");
});

test("the view lists what each credential may see, as its command does", async () => {
  await addContext("muc", muc, (await call(muc, "POST", "/v1/credentials", { name: "vera", role: "viewer", project: "shop" })).bearer, "shop");
  await openView();
  await heading(page, "3 VMs in 2 clusters");
  assert.equal(await page.locator(".problem").count(), 0);
  assert.deepEqual(await row(page, "VMs").getByRole("link").allInnerTexts(), JSON.parse(await run(page, "-o json")).map(({ name }) => name));
  await page.getByRole("searchbox").fill("cluster:muc");
  await row(page, "VMs", "seed-").first().waitFor({ state: "detached" });
  await row(page, "VMs", "till").waitFor();
  await link(page, "Hosts").click();
  await heading(page, "2 hosts in 1 of 2 clusters");
  await shows("muc refuses this list");
  for (const colorScheme of ["dark", "light"]) await page.emulateMedia({ colorScheme }).then(() => accessible(page));
  await link(page, "Alerts").click();
  await heading(page, /alerts? in 2 clusters/);
  await run(page, "");
});

test("a name leads to its cluster's dashboard, with that cluster's rights and one session", async () => {
  const cookies = new Set();
  for (const [cluster, vm, buttons] of [["ber", "seed-00001", 1], ["muc", "till", 0], ["ber", "seed-00000", 1]]) {
    await page.goto(view.origin);
    // The table reuses its elements, so a link gets another VM when the second cluster's rows arrive.
    await heading(page, "3 VMs in 2 clusters");
    await link(page, vm).press("Enter");
    await heading(page, vm);
    await page.locator(".heading .state").waitFor();
    assert.deepEqual([new URL(page.url()).host, await button(page, "Stop").count()], [hostOf(cluster), buttons]);
    cookies.add(await cookieOf(hostOf(cluster)));
  }
  assert.equal(cookies.size, 2);
});

test("a session works only under its own host name, and only from its own pages", async () => {
  const [own, ofBer] = [await cookieOf(view.host), await cookieOf(hostOf("ber"))];
  const [list, vms] = ["/v1/everywhere/vms", "/v1/projects/-/vms"];
  for (const [status, ...sent] of [
    [200, view.host, list, { ...UI, cookie: own }],
    [401, view.host, list, UI],
    [401, view.host, list, { cookie: own }],
    [401, view.host, list, { ...UI, cookie: ofBer }],
    [401, view.host, list, { ...UI, authorization: `Bearer ${ber.bearer}` }],
    [401, view.host, list, { ...UI, cookie: own, "sec-fetch-site": "same-site" }],
    [401, view.host, "/v1/open?cluster=ber&path=/", { cookie: own, "sec-fetch-site": "cross-site" }],
    [400, view.host, "/v1/open?cluster=ber&path=vms", { ...UI, cookie: own }],
    [404, view.host, "/v1/open?cluster=ham&path=/", { ...UI, cookie: own }],
    [404, view.host, vms, { ...UI, cookie: own }],
    [401, view.host, "/v1/session", UI, { secret: view.hash.replace("#code=", "") }],
    [401, view.host, "/v1/session", UI, { secret: ber.bearer }],
    [200, hostOf("ber"), vms, { ...UI, cookie: ofBer }],
    [401, hostOf("ber"), vms, { ...UI, cookie: own }],
    [401, hostOf("muc"), vms, { ...UI, cookie: ofBer }],
    [403, hostOf("ham"), "/", {}],
    [403, `127.0.0.1:${view.port}`, list, { ...UI, cookie: own }],
  ]) {
    assert.equal((await send(...sent)).status, status, JSON.stringify(sent));
  }
  const policy = async (host) => (await send(host, "/")).headers["content-security-policy"];
  assert.match(await policy(view.host), /connect-src 'self';/);
  assert.equal(await policy(view.host), await policy(hostOf("ber")));
});

test("signing out ends the view's session", async () => {
  const cookie = await cookieOf(view.host);
  await page.goto(view.origin);
  await button(page, "Sign out").click();
  await heading(page, "This browser is not signed in");
  assert.equal((await send(view.host, "/v1/everywhere/vms", { ...UI, cookie })).status, 401);
});

test("a halted cluster and an invalid access file are named, and the other cluster does not wait for them", async () => {
  await writeFile(join(home, "novacron/contexts/ham.json"), "{");
  process.kill(ber.pid, "SIGSTOP");
  try {
    await openView();
    await heading(page, "1 VM in 1 of 3 clusters");
    await shows("ber does not answer");
    await shows("ham cannot be read");
    const { text } = await send(view.host, "/v1/everywhere/vms", { ...UI, cookie: await cookieOf(view.host) });
    const [names, ...parts] = text.trim().split("\n").map((line) => JSON.parse(line));
    assert.deepEqual([names, parts.map(({ name, state }) => `${name} ${state}`)], [["ber", "ham", "muc"], ["ham failed", "muc ready", "ber silent"]]);
  } finally {
    process.kill(ber.pid, "SIGCONT");
  }
  await heading(page, "3 VMs in 2 of 3 clusters");
  children.at(-1).kill();
  await heading(page, "The command that serves this page does not answer");
});

test("a cluster without a quorum shows what its last node knows, beside another's alert", async () => {
  await cli("dev", "kill", "host-0002", "--directory", dirname(ber.file));
  const ham = await startNodes(["n1", "n2"]);
  try {
    await addContext("ham", ham, ham.bearer);
    await ham.kill("n2");
    await openView();
    await link(page, "Hosts").click();
    await shows("ham has no leader");
    await row(page, "Hosts", "host-n1").waitFor();
    await until(ber, "/v1/alerts", ({ alerts }) => alerts?.some(({ name }) => name === "host-0002"));
    await link(page, "Alerts").click();
    await link(row(page, "Alerts", "ber"), "host-0002").first().waitFor();
    await accessible(page);
  } finally {
    await ham.end();
  }
});
