// A VM's page shows its current state, and changes only what the user edited.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { call, untilEnded } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { becomes, eventually } from "./eventually.mjs";

const SEEDS = 60;
let cluster;
let browser;
const path = (name) => `/v1/projects/default/vms/${name}`;

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "3", "--seed-vms", String(SEEDS));
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

test("the summary of a VM lists its operations, however many others there were since", async () => {
  await untilEnded(cluster, await call(cluster, "POST", `${path("seed-00001")}:reboot`, {}));
  const others = Array.from({ length: SEEDS - 10 }, (_, index) => `seed-${String(index + 10).padStart(5, "0")}`);
  for (let round = 0; round < 5; round++) {
    const { operation } = await call(cluster, "POST", "/v1/projects/default/vms:act", { action: "reboot", vms: others });
    await untilEnded(cluster, { operation });
  }
  const page = await browser.visit("/vms/default/seed-00001");
  await page.locator(".lately").getByText("Reboot").waitFor();
  assert.equal(await page.getByText("Nothing has happened yet.").count(), 0);
});

test("what was measured before a VM stopped is not its usage now, and sizes are rounded to the next unit", async () => {
  const page = await browser.visit("/");
  const until = 1_800_000_000;
  const series = (age) => ({ stepSeconds: 10, until: String(until), samples: [60, 50].map((before) => ({ at: String(until - age - before), cpus: 1, memoryBytes: String(1024 ** 3 - 20_000) })) });
  let age = 0;
  await page.route("**/metrics?*", (route) => route.fulfill({ json: series(age) }));
  const memory = page.locator(".chart", { hasText: "Memory" }).locator("b");
  for (const [seconds, shown] of [[-40, "1 GiB"], [600, "–"]]) {
    age = seconds;
    await page.goto(`${browser.address}/vms/default/seed-00002`);
    await becomes(() => memory.innerText(), shown);
  }
});

test("a change is saved onto a VM that has changed meanwhile, and asks only about the same field", async () => {
  const page = await browser.visit("/vms/default/seed-00003");
  const dialog = page.getByRole("dialog");
  const save = dialog.getByRole("button", { name: "Save" });
  const read = () => call(cluster, "GET", path("seed-00003"));
  const patch = async (change) => {
    const { spec, etag } = await read();
    await call(cluster, "PATCH", path("seed-00003"), { spec: { ...spec, ...change }, etag });
  };
  await page.getByRole("button", { name: "Change", exact: true }).click();
  await dialog.getByLabel("CPUs").fill("3");
  await patch({ memoryMib: 3072 });
  await save.click();
  await dialog.waitFor({ state: "detached" });
  let { spec } = await read();
  assert.deepEqual([spec.vcpus, spec.memoryMib], [3, 3072]);

  await page.getByRole("button", { name: "Change", exact: true }).click();
  await dialog.getByLabel("Memory").fill("2G");
  await patch({ memoryMib: 4096 });
  await save.click();
  await dialog.getByText("Memory is 4G now; you typed 2G. Save again to set what you typed.").waitFor();
  await save.click();
  await dialog.waitFor({ state: "detached" });
  ({ spec } = await read());
  assert.deepEqual([spec.vcpus, spec.memoryMib], [3, 2048]);
});

test("Change sets placement rules, renting, networks, the root disk and the priority", async () => {
  const page = await browser.visit("/vms/default/seed-00005/placement");
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Change size or placement rules" }).click();
  await dialog.waitFor();
  await dialog.locator("details").evaluateAll((groups) => groups.forEach((group) => (group.open = true)));
  const typed = { "Root disk": "2G", Networks: "nat", "Failover priority": "70", "Apart from VMs labelled": "app=db", "Price an hour, at most": "0.05" };
  for (const [label, value] of Object.entries(typed)) await dialog.getByLabel(new RegExp(`^${label}`)).fill(value);
  await dialog.getByRole("button", { name: "Save" }).click();
  await dialog.waitFor({ state: "detached" });
  const { spec } = await call(cluster, "GET", path("seed-00005"));
  assert.deepEqual(
    [spec.rootDiskMib, spec.nics, spec.failoverPriority, spec.placement.apartFrom, spec.rent.priceMaxMicrosPerHour],
    [2048, [{ network: "nat" }], 70, { app: "db" }, "50000"],
  );
});

test("the overview shows no numbers before they have arrived", async () => {
  const page = await browser.visit("/");
  const held = [];
  await page.route(/\/v1\/(hosts|operations|projects\/-\/vms)\?/, (route) => held.push(route));
  await page.reload();
  await page.getByRole("heading", { name: "Looking…", level: 1 }).waitFor();
  assert.doesNotMatch(await page.innerText("body"), /\b0 (VMs|hosts)|Create the first VM|Nothing has happened yet/);
  await eventually("a held request", () => held.length);
});

test("what a VM's host does not support is not offered", async () => {
  const page = await browser.visit("/");
  await page.route("**/v1/hosts?*", async (route) => {
    const response = await route.fetch();
    const body = await response.json();
    await route.fulfill({ response, json: { ...body, hosts: body.hosts.map((host) => ({ ...host, capabilities: ["console"] })) } });
  });
  await page.goto(`${browser.address}/vms/default/seed-00004`);
  await page.getByRole("button", { name: "Reboot" }).waitFor();
  await page.locator(".about").getByText("running").waitFor();
  await page.settled();
  for (const name of ["Migrate", "Pause"]) assert.equal(await page.getByRole("button", { name }).count(), 0, name);
  assert.equal(await page.getByRole("link", { name: "Screen" }).count(), 0);
});

test("the filter finds what the table shows, in any letter case, and supports negation", async () => {
  await call(cluster, "POST", "/v1/projects", { name: "intranet" });
  await call(cluster, "POST", "/v1/images", { name: "windows-2025" });
  const spec = { vcpus: 1, memoryMib: 64, image: "windows-2025", labels: { Tier: "Web" } };
  for (const name of ["ad-1", "ad-2"]) await call(cluster, "POST", "/v1/projects/intranet/vms", { name, spec, stopped: name === "ad-1" });
  const page = await browser.visit("/vms");
  await page.locator("main").getByRole("link", { name: "ad-2" }).waitFor();
  for (const [filter, count] of [
    ["windows", 2],
    ["intranet", 2],
    ["image:windows", 2],
    ["image:win*", 2],
    ["Project:INTRANET", 2],
    ["Tier=web", 2],
    ["running", SEEDS + 1],
    ["State:Stopped", 1],
    ["!project:default", 2],
    ["-windows", SEEDS],
    ["!image:seed !ad-1", 1],
  ]) {
    await page.getByLabel("Filter VMs").fill(filter);
    await page.getByText(`${count} of ${SEEDS + 2}`).waitFor();
  }
});

test("a request that fails leaves a note of how old the page is, and goes when it succeeds", async () => {
  await call(cluster, "POST", "/v1/projects/default/volumes", { name: "data", sizeMib: 10 });
  const page = await browser.visit("/volumes");
  await page.getByRole("row", { name: "data" }).waitFor();
  await page.route("**/volumes?*", (route) => route.fulfill({ status: 500, json: { message: "the disk is full" } }));
  await call(cluster, "POST", "/v1/projects/default/volumes", { name: "more", sizeMib: 10 });
  const note = page.getByText("Parts of this page could not be read. The disk is full");
  await note.waitFor();
  await page.getByText(/^As of .* ago$/).waitFor();
  await page.unroute("**/volumes?*");
  await page.getByRole("row", { name: "more" }).waitFor();
  await note.waitFor({ state: "detached" });
});
