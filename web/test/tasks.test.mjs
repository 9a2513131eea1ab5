// Suspending, snapshots with memory, moves between projects, templates, the start order, invitations and capacity.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, afterEach, before, test } from "node:test";
import { call, until, untilIdle } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { accessible, act, actByCommand, button, fact, fill, heading, refused, row, run, runLine, submit, type, visitAs } from "./steps.mjs";

const VMS = "/v1/projects/default/vms";
const OPTIONS = { bypassCSP: true };

let cluster;
let browser;
const api = (...request) => call(cluster, ...request);

async function createVm(name, more = {}) {
  await api("POST", VMS, { name, spec: { image: "os", vcpus: 1, memoryMib: 64, rootDiskMib: 64, nics: [{ network: "nat" }] }, ...more });
  await untilIdle(cluster);
}

async function menuItem(page, vm, name) {
  await button(page, `Actions for ${vm}`).click();
  return page.getByRole("menuitem", { name, exact: true });
}

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "2");
  await api("POST", "/v1/images", { name: "os" });
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

test("a suspended VM continues at its start, or discards its memory", async () => {
  await createVm("desk");
  const page = await browser.visit("/vms/default/desk");
  await act(button(page, "Suspend"));
  await page.locator(".heading").getByText("suspended", { exact: true }).waitFor();
  await untilIdle(cluster);

  const volumes = await browser.visit("/volumes");
  await volumes.getByTitle(/^Memory of desk\//).waitFor();
  assert.equal(await button(volumes, "Attach").count(), 0);
  const list = await browser.visit("/vms?q=state:suspended");
  await row(list, "VMs", "desk").waitFor();
  assert.equal(await row(list, "VMs", "desk").getByText("stopped").count(), 0);

  await button(page, "Start").click();
  await until(cluster, `${VMS}/desk`, ({ phase, suspended, operation }) => phase === "running" && !suspended && !operation);
  await untilIdle(cluster);
  await actByCommand(button(page, "Suspend"));
  const asked = await browser.visit("/vms/default/desk", { reviews: true });
  await act(button(asked, "Discard memory"));
  await until(cluster, `${VMS}/desk`, ({ phase, suspended }) => phase === "stopped" && !suspended);
});

test("selected VMs are suspended together", async () => {
  for (const name of ["lab-1", "lab-2"]) await createVm(name);
  const page = await browser.visit("/vms?q=lab-");
  for (const name of ["lab-1", "lab-2"]) await row(page, "VMs", name).getByRole("checkbox").check();
  await act(button(page, "Suspend"));
  for (const name of ["lab-1", "lab-2"]) await until(cluster, `${VMS}/${name}`, ({ suspended }) => suspended);
});

test("a rollback continues the guest from a snapshot's memory, unless the hardware has changed", async () => {
  await createVm("db");
  const page = await browser.visit("/vms/default/db/snapshots", OPTIONS);
  const take = await fill(button(page, "Take snapshot"), { Name: "warm", "Fail if": true, "Include memory": true });
  assert.equal(await take.getByLabel(/^Fail if/).count(), 0);
  await submit(take);
  await row(page, "Snapshots", "included").waitFor();
  await untilIdle(cluster);

  await runLine(cluster.file, "novacron vm stop db");
  const warm = row(page, "Snapshots", "warm");
  const back = await fill(button(warm, "Roll back"), { Type: "db" });
  await back.getByText(/The guest continues from that moment/).waitFor();
  await accessible(page);
  await submit(back);
  await until(cluster, `${VMS}/db`, ({ phase }) => phase === "running");
  await untilIdle(cluster);

  await runLine(cluster.file, "novacron vm stop db && novacron vm update db --memory 128M");
  await warm.getByText("not usable").waitFor();
  const cold = await fill(button(warm, "Roll back"), { Type: "db" });
  await cold.getByText(/boots from these disks/).waitFor();
  assert.match(await cold.locator(".command code").textContent(), /--discard-memory/);
  await submit(cold);
  await untilIdle(cluster);
  assert.equal((await api("GET", `${VMS}/db`)).phase, "stopped");
});

test("a stopped VM moves to another project, under a new name and to one of its networks", async () => {
  await api("POST", "/v1/projects", { name: "qa" });
  await api("POST", "/v1/projects/qa/networks", { name: "inner" });
  await createVm("mover", { stopped: true });
  const page = await browser.visit("/vms/default/mover");
  await act(await menuItem(page, "mover", "Move to project"), { "New project": "qa", "Name there": "moved", "Network there": "inner" });
  await heading(page, "moved");
  assert.equal(new URL(page.url()).pathname, "/vms/qa/moved");
  assert.equal((await api("GET", "/v1/projects/qa/vms/moved")).spec.nics[0].network, "inner");

  const { bearer } = await api("POST", "/v1/credentials", { name: "tester", role: "admin", project: "qa" });
  const own = await visitAs(browser, bearer, "/vms/qa/moved");
  await (await menuItem(own, "moved", "Rename")).waitFor();
  assert.equal(await own.getByRole("menuitem", { name: "Move to project" }).count(), 0);
});

test("a VM becomes a template, and a VM that is created from it starts after another", async () => {
  await createVm("base", { stopped: true });
  const page = await browser.visit("/vms/default/base");
  const dialog = await fill(button(page, "Make template"), { "Name of the image": "Not valid" });
  await refused(dialog, /./);
  await type(dialog, { "Name of the image": "golden" });
  await run(dialog, "--help");
  await button(dialog, "Make template").click();
  await button(dialog, "Create VM from it").click();

  await type(page.locator(".create form"), { Name: "app", CPUs: "1", Memory: "256M", "Start after": "base", "Start delay": "30s" });
  assert.match(await page.locator(".create form .command code").textContent(), /--start-after base --start-delay 30s/);
  await button(page, "Create").click();
  await fact(page, "Start order").getByText("30s after base").waitFor();
  assert.equal((await api("GET", `${VMS}/app`)).spec.image, "golden");
});

test("a new start order gets the default delay, which ends with the order", async () => {
  for (const name of ["first", "second"]) await createVm(name);
  const page = await browser.visit("/vms/default/second");
  const order = async () => (({ failoverAfter, startDelaySeconds }) => [failoverAfter, startDelaySeconds])((await api("GET", `${VMS}/second`)).spec);
  for (const apply of [act, actByCommand]) {
    await apply(button(page, "Change"), { "Start after": "first" });
    assert.deepEqual(await order(), [["first"], 10]);
    await fact(page, "Start order").waitFor();

    await apply(button(page, "Change"), { "Start after": "" });
    assert.deepEqual(await order(), [undefined, undefined]);
    await fact(page, "Start order").waitFor({ state: "detached" });
  }
});

test("an invitation is accepted only by its button, and only once", async () => {
  const admin = await browser.visit("/access");
  const dialog = await fill(button(admin, "New credential"), { Name: "bob", "Invite by link": true });
  await run(dialog, "--help");
  await button(dialog, "New credential").click();
  const { hash } = new URL(await dialog.getByText(/#invitation=/).textContent());

  const page = await browser.visit(`/${hash}`, { signedIn: false, ...OPTIONS });
  await accessible(page);
  await row(admin, "Credentials", "bob").getByText("invited").waitFor();
  await button(page, "Accept invitation").click();
  await heading(page, "Welcome, bob");
  assert.equal(new URL(page.url()).hash, "");
  const [file] = await Promise.all([page.waitForEvent("download"), page.getByRole("link", { name: /bob\.json/ }).click()]);
  assert.equal(JSON.parse(await readFile(await file.path(), "utf8")).bearer, await page.locator(".command code").textContent());
  assert.match(await runLine(await file.path(), "novacron image list"), /os/);
  await button(page, "Open the dashboard").click();
  await button(page, "Sign out").waitFor();

  await page.evaluate((hash) => (location.hash = hash), hash);
  await button(page, "Accept invitation").click();
  await page.getByRole("alert").getByText(/used/).waitFor();
});

test("the overview shows the node's capacity, and follows a cordon", async () => {
  const page = await browser.visit("/");
  const section = page.locator("section", { hasText: "Allocated of bookable" });
  await runLine(cluster.file, "novacron host cordon host-0002");
  await section.getByText(/1 host that takes no new VMs/).waitFor();
  const { allocated, bookable } = (await api("GET", "/v1/cluster")).capacity;
  await section.getByText(`${allocated.cpuMillicores / 1000} of ${(bookable.cpuMillicores / 1000).toLocaleString("en-US")}`, { exact: true }).waitFor();
});
