// Notes, the defaults of a new VM, histories, charts, and the balancing of a host.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { call, until, untilEnded } from "./api.mjs";
import { audit } from "./axe.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { becomes } from "./eventually.mjs";
import { button, link, row, run } from "./steps.mjs";

let cluster;
let browser;
const path = (name) => `/v1/projects/default/vms/${name}`;
const read = (name) => call(cluster, "GET", path(name));
const settle = (response) => untilEnded(cluster, response);

async function patch(name, change) {
  const { spec, etag } = await read(name);
  await call(cluster, "PATCH", path(name), { spec: { ...spec, ...change }, etag });
}

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "3", "--seed-vms", "8");
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

const NOTES = "Ask <b>Maria</b>\nSee https://wiki.example.com/a?b=c, not javascript:alert(1)";

for (const [address, list, name] of [["/vms/default/seed-00001", "/vms", "seed-00001"], ["/hosts/host-0001", "/hosts", "host-0001"], ["/projects/default", "/projects", "default"]]) {
  test(`the notes of ${address} stay text, link only to the web, are its tooltip, and can be removed`, async () => {
    const page = await browser.visit(address);
    const save = async (button, notes) => {
      await page.getByRole("button", { name: button }).click();
      await page.getByRole("dialog").getByRole("textbox").fill(notes);
      await page.getByRole("button", { name: "Save" }).click();
    };
    await save("Add notes", NOTES);
    assert.equal(await page.locator(".notes p").innerText(), NOTES);
    assert.deepEqual(await page.locator(".notes a").evaluateAll((links) => links.map(({ href }) => href)), ["https://wiki.example.com/a?b=c"]);
    await page.goto(browser.address + list);
    await page.getByTitle("Ask <b>Maria</b>", { exact: true }).filter({ hasText: name }).first().click();
    await save("Edit notes", "");
    await page.getByRole("button", { name: "Add notes" }).waitFor();
  });
}

test("a new VM has the cluster's defaults, and the next one has the same SSH keys", async () => {
  const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA me@example";
  await call(cluster, "PUT", "/v1/settings/failover-by-default", { value: "1" });
  const defaults = await call(cluster, "GET", "/v1/projects/default/vmDefaults");
  const page = await browser.visit("/vms/new");
  await page.route("**/v1/hosts?*", async (route) => {
    const body = await (await route.fetch()).json();
    await route.fulfill({ json: { ...body, hosts: body.hosts.map((host) => ({ ...host, bridges: ["br_lan"] })) } });
  });
  const create = async (name, fields) => {
    await page.goto(`${browser.address}/vms/new`);
    await page.locator("datalist option[value='bridge:br_lan']").waitFor({ state: "attached" });
    await page.getByText("It would run on").waitFor();
    await page.locator("details").evaluateAll((groups) => groups.forEach((group) => (group.open = true)));
    for (const [label, value] of Object.entries({ Name: name, ...fields })) await (["Storage pool", "Network"].includes(label) ? page.getByLabel(label, { exact: true }).selectOption(value) : page.getByLabel(label).fill(value));
    await page.getByRole("button", { name: "Create", exact: true }).click();
    await page.getByRole("heading", { name, level: 1 }).waitFor();
    return (await read(name)).spec;
  };
  const first = await create("first", { "SSH keys": key });
  assert.deepEqual([first.vcpus, first.memoryMib, first.nics, first.failover], [defaults.vcpus, defaults.memoryMib, defaults.nics, "stay"]);
  const second = await create("second", { "Storage pool": "shared", "If possible, apart": "app=web", Network: "", Notes: "Try" });
  assert.ok(second.userData.includes(key));
  assert.deepEqual([second.failover, second.placement.preferApartFrom, second.nics, second.description], ["restart", { app: "web" }, undefined, "Try"]);
});

test("a VM's history says what was changed and what happened, under any name, and a change is taken back", async () => {
  const { host, spec } = await read("seed-00002");
  await patch("seed-00002", { memoryMib: 3072, labels: { ...spec.labels, tier: "gold" } });
  await settle(await call(cluster, "POST", `${path("seed-00002")}:migrate`, {}));
  await settle(await call(cluster, "POST", `${path("seed-00002")}/snapshots`, { name: "monday" }));
  await call(cluster, "POST", `${path("seed-00002")}:rename`, { newName: "wiki" });
  const page = await browser.visit("/vms/default/wiki/history", { bypassCSP: true });
  const entries = page.locator(".events > li");
  const expect = async (patterns) => {
    await entries.nth(patterns.length).waitFor({ state: "detached" });
    for (const [index, pattern] of patterns.entries()) await entries.nth(index).filter({ hasText: pattern }).waitFor();
  };
  const changed = ["Name seed-00002 → wiki", /Memory .* → 3 GiB; Labels .* → .*tier=gold.*admin/];
  const happened = ["Snapshot monday", `Migrate ${host} → ${(await read("wiki")).host}`, `Create on ${host}`];
  await expect([changed[0], happened[0], happened[1], changed[1], happened[2]]);
  assert.deepEqual(await audit(page), []);
  await page.getByRole("button", { name: "Happened" }).click();
  await expect(happened);
  await page.getByRole("button", { name: "Changed" }).click();
  await page.getByLabel("Requested by").selectOption("admin");
  await expect(changed);

  await page.getByRole("button", { name: "Change back" }).click();
  await page.getByRole("button", { name: "Save" }).click();
  await entries.first().filter({ hasText: "Memory 3 GiB →" }).waitFor();
  const now = (await read("wiki")).spec;
  assert.deepEqual([now.memoryMib, now.labels], [spec.memoryMib, spec.labels]);
});

test("the events hide sessions until asked, and create a deleted VM again with its last spec", async () => {
  await patch("seed-00003", { vcpus: 3, description: "Needed after all" });
  const { spec, id } = await read("seed-00003");
  await settle(await call(cluster, "DELETE", `${path("seed-00003")}?now=true`));
  const page = await browser.visit("/events?period=1h");
  await page.getByText(/CPUs \d → 3; Notes edited/).waitFor();
  const sessions = page.locator(".events li", { hasText: "session" });
  assert.equal(await sessions.count(), 0);
  await page.getByRole("button", { name: "session" }).click();
  await sessions.first().waitFor();
  await page.getByRole("button", { name: "vm", exact: true }).click();
  await page.getByRole("button", { name: "Create again" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Create", exact: true }).click();
  await page.getByText("Needed after all").waitFor();
  const again = await read("seed-00003");
  assert.deepEqual(again.spec, spec);
  assert.notEqual(again.id, id);
});

test("charts are read by keys and mouse, zoom into the URL, mark operations, and have a table", async () => {
  const { operation } = await call(cluster, "POST", `${path("seed-00004")}:reboot`, {});
  await settle({ operation });
  const page = await browser.visit("/", { bypassCSP: true });
  // Simulated guests have no traffic, and no hour of samples yet.
  const now = Math.ceil(Date.now() / 10_000) * 10;
  const all = Array.from({ length: 360 }, (_, index) => ({ at: String(now - 3590 + 10 * index), cpus: index === 358 ? 0.9 : 0.2, diskReadBytesPerSecond: 2048, diskWrittenBytesPerSecond: 3 * 1024 ** 2 }));
  await page.route("**/metrics?*", (route) => {
    const { from = 0, until = now } = Object.fromEntries(new URL(route.request().url()).searchParams);
    return route.fulfill({ json: { stepSeconds: 10, until: String(until), samples: all.filter(({ at }) => Number(at) >= Number(from) && Number(at) <= Number(until)) } });
  });
  await page.goto(`${browser.address}/vms/default/seed-00004`);
  const charts = page.getByRole("slider");
  await page.getByText(/^highest 0\.9 at \d/).waitFor();
  assert.equal(await page.getByRole("list", { name: "What happened" }).getByRole("link", { name: /^Reboot/ }).getAttribute("href"), `/operations/${operation}`);
  for (const key of ["End", "ArrowLeft"]) await charts.press(key);
  assert.match(await charts.getAttribute("aria-valuetext"), /CPUs 0\.9 used · 0 waiting, Memory 0 B, Disk 2 KiB\/s read · 3 MiB\/s written/);
  await page.getByText("Show as a table").click();
  await page.locator(".values tbody tr").nth(9).waitFor();
  assert.deepEqual(await audit(page), []);

  const { x, y, width } = await page.locator(".plot svg").first().boundingBox();
  await page.mouse.move(x + width / 4, y + 10);
  await page.mouse.down();
  await page.mouse.move(x + width / 2, y + 10);
  await page.mouse.up();
  await page.waitForURL(/from=/);
  const query = new URL(page.url()).searchParams;
  for (const [name, expected] of [["from", now - 2700], ["until", now - 1800]]) assert.ok(Math.abs(query.get(name) - expected) < 20, `${name} in ${query}`);
  await page.getByText(/^highest 0\.2 at/).waitFor();
  await page.getByRole("button", { name: "1 h" }).click();
  await page.getByText(/^highest 0\.9 at/).waitFor();
});

test("the usage of a filter's VMs is stacked: the five largest and the rest", async () => {
  const page = await browser.visit("/vms?q=image:seed");
  const asked = page.waitForResponse((response) => response.url().includes("/v1/usage?"));
  await page.getByRole("link", { name: "Usage" }).click();
  const response = await asked;
  assert.deepEqual([response.status(), new URL(response.url()).searchParams.get("filter")], [200, "spec.image=seed"]);
  // The cluster is too young to have sums.
  const samples = (cpus) => [{ at: "1800000000", cpus }];
  const parts = [1, 2, 3, 4, 5, 6].map((cpus) => ({ name: `default/vm-${cpus}`, mean: { cpus }, samples: samples(cpus) }));
  await page.route("**/v1/usage?*", (route) => route.fulfill({ json: { total: { stepSeconds: 10, until: "1800000000", samples: samples(23) }, parts, partCount: 8 } }));
  await page.reload();
  const cpus = page.locator(".chart", { hasText: "CPUs" });
  await becomes(() => cpus.locator("b").innerText(), "23");
  await becomes(() => cpus.locator(".line-name").allInnerTexts(), [...[2, 3, 4, 5, 6].map((number) => `default/vm-${number} ${number}`), "3 others 3"]);
});

test("a host's charts show demand above its CPUs, and three pressures without a sum", async () => {
  const cpus = Number((await call(cluster, "GET", "/v1/hosts/host-0001")).physicalCpuMillicores) / 1000;
  const sample = { at: "1800000000", cpus, waitingCpus: 40, cpuPressurePercent: 30, memoryPressurePercent: 2.5, ioPressurePercent: 12 };
  const prepare = (context) => context.route("**/metrics?*", (route) => route.fulfill({ json: { stepSeconds: 10, until: sample.at, samples: [sample] } }));
  const page = await browser.visit("/hosts/host-0001", { prepare, bypassCSP: true });
  const [demand, pressure] = ["CPUs", "Pressure"].map((hasText) => page.locator(".chart", { hasText }));

  await becomes(() => demand.locator("b, .line-name").allInnerTexts(), [`${cpus + 40}`, `used ${cpus}`, "waiting 40"]);
  assert.equal(await demand.locator(".limit").count(), 1);
  assert.deepEqual(await pressure.locator("b, .line-name").allInnerTexts(), ["CPU 30%", "memory 2.5%", "I/O 12%"]);
  await pressure.getByText(/^highest 30% at/).waitFor();
  assert.deepEqual(await audit(page), []);

  await page.goto(`${browser.address}/vms/default/seed-00004`);
  await demand.getByText("waiting 40").waitFor();
  assert.equal(await pressure.count(), 0);
});

test("guests that want more CPUs than their host has wait in the table and the chart, and the host explains them", async () => {
  const vcpus = Number((await call(cluster, "GET", "/v1/hosts/host-0002")).physicalCpuMillicores) / 1000;
  await call(cluster, "PUT", "/v1/settings/cpu-overcommit-percent", { value: "400" });
  const spec = { vcpus, memoryMib: 256, image: "seed", host: "host-0002", userData: `#cloud-config\n# simulated-millicores: ${1000 * vcpus}\n` };
  for (const name of ["greedy-1", "greedy-2"]) await settle(await call(cluster, "POST", "/v1/projects/default/vms", { name, spec }));
  await until(cluster, "/v1/use/vms", ({ uses = [] }) => uses.filter(({ name, sample }) => name.startsWith("greedy") && sample?.waitingCpus > 0.4 * vcpus).length === 2);

  const page = await browser.visit("/vms?q=greedy");
  await row(page, "VMs", "greedy-1").getByTitle(/wait for the host's CPUs \d\d% of the time/).waitFor();
  await button(page, "Choose columns").click();
  await page.getByRole("dialog").getByLabel("CPU waiting").check();
  await page.keyboard.press("Escape");
  await row(page, "VMs", "greedy-1").locator("td.number", { hasText: /^\d\d%$/ }).waitFor();

  await link(row(page, "VMs", "greedy-1"), "host-0002").click();
  await page.locator(".line-name", { hasText: /^waiting [1-9]/ }).waitFor();
  await link(page, "Balancing").click();
  await page.getByRole("heading", { name: /^host-0002 /, level: 2 }).waitFor();
  assert.match(await run(page, ""), /greedy-1/);
  await link(row(page, "Balancing", "stays"), "greedy-1").click();
  await page.locator(".line-name", { hasText: /^waiting [1-9]/ }).waitFor();
});

test("a host's balancing is printed in the cluster's order, and fetched once a minute while it is visible", async () => {
  const vms = [
    { project: "shop", vm: "etl", demandCpus: 8, to: "host-0002", reason: "host-0001 112 → 88 %, host-0002 25 → 50 %" },
    { project: "default", vm: "db", demandCpus: 16, reason: "it would copy 908 GiB for too little gain" },
  ];
  const json = { host: "host-0001", summary: "host-0001 needs 36 of 32 CPUs.", vms, notes: ["The migrations wait for you."] };
  let [calls, fails] = [0, false];
  const prepare = async (context) => {
    await context.clock.install();
    await context.route("**/v1/hosts/*:explain", (route) => {
      calls++;
      return route.fulfill(fails ? { status: 500, json: { message: "it has failed" } } : { json });
    });
  };
  const page = await browser.visit("/hosts/host-0001", { prepare, bypassCSP: true });
  assert.equal(calls, 0);

  await link(page, "Balancing").click();
  for (const words of [json.summary, ...json.notes]) await page.getByText(words).waitFor();
  assert.deepEqual(await row(page, "Balancing").locator("td").allInnerTexts(), ["etl", "shop", "8", "host-0002", vms[0].reason, "db", "default", "16", "stays", vms[1].reason]);
  assert.deepEqual(await row(page, "Balancing").locator("a").evaluateAll((links) => links.map(({ pathname }) => pathname)), ["/vms/shop/etl", "/hosts/host-0002", "/vms/default/db"]);
  assert.deepEqual(await audit(page), []);

  // The clock also runs by itself, so the limit comes from the time that the page has seen.
  const now = () => page.evaluate(() => Date.now());
  const skip = (seconds) => page.clock.fastForward(1000 * seconds).then(page.settled);
  const [since, before] = [await now(), calls];
  fails = true;
  for (const _ of Array(9)) await skip(10);
  const minutes = Math.ceil(((await now()) - since) / 60_000);
  assert.ok(calls > before && calls <= before + minutes, `${calls - before} calls in ${minutes} minutes`);
  await page.getByText(json.summary).waitFor();

  await page.evaluate(() => Object.defineProperty(document, "hidden", { value: true }));
  await page.settled();
  const whileVisible = calls;
  await skip(120);
  assert.equal(calls, whileVisible);
});

for (const [address, api] of [["/vms/default/seed-00001", /\/v1\/projects\/default\/vms\/[\w-]+$/], ["/hosts/host-0001", /\/v1\/hosts\/host-0001$/]]) {
  test(`${address} shows a background step that keeps failing, as text`, async () => {
    const problem = "cannot merge the layers: <b>Permission denied</b>";
    const page = await browser.visit("/");
    await page.route(({ pathname }) => api.test(pathname), async (route) => route.fulfill({ json: { ...(await (await route.fetch()).json()), problems: [problem] } }));
    await page.goto(browser.address + address);
    await page.getByText(problem).waitFor();
  });
}
