// Menus of VMs and hosts, actions on many, and their results in the footer.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { call, untilEnded } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { becomes } from "./eventually.mjs";

let cluster;
let browser;
const path = (name) => `/v1/projects/default/vms/${name}`;
const read = (name) => call(cluster, "GET", path(name));
const settle = (response) => untilEnded(cluster, response);

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "3", "--seed-vms", "12");
  browser = await open(cluster);
  await call(cluster, "POST", "/v1/images", { name: "fresh" });
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

const result = (page, what) => page.getByRole("status").getByText(what).waitFor();
const press = (page, name) => page.getByRole("status").getByRole("button", { name }).click();

/** Chooses a verb in a row's menu, fills in its dialog, and confirms it. */
async function act(page, row, verb, fields = {}, sends = verb) {
  await page.getByRole("button", { name: `Actions for ${row}`, exact: true }).click();
  await page.getByRole("menuitem", { name: verb, exact: true }).click();
  const dialog = page.getByRole("dialog");
  for (const [label, value] of Object.entries(fields)) {
    const field = dialog.getByLabel(label).first();
    await ((await field.evaluate(({ tagName }) => tagName)) === "SELECT" ? field.selectOption(value) : field.fill(value));
  }
  if (sends) await dialog.getByRole("button", { name: sends, exact: true }).click();
}

async function select(page, first, last) {
  await page.getByLabel(`Select ${first}`).click();
  await page.getByLabel(`Select ${last}`).click({ modifiers: ["Shift"] });
}

test("a name has the same menu by right click, by its button and by the dot key, and the focus returns", async () => {
  const page = await browser.visit("/vms");
  const row = page.getByRole("row", { name: "seed-00001" });
  const link = row.getByRole("link").first();
  const menus = [];
  for (const open of [() => row.getByText("running").click({ button: "right" }), () => row.getByRole("button").click(), () => link.press(".")]) {
    await open();
    await page.getByRole("menuitem", { name: "Start it is running", disabled: true }).waitFor();
    menus.push(await page.getByRole("menu", { name: "seed-00001" }).innerText());
    await page.keyboard.press("Escape");
  }
  assert.equal(new Set(menus).size, 1);
  for (const key of [".", "End", "Home", "r", "r", "Enter"]) await page.keyboard.press(key);
  await page.getByRole("dialog", { name: "Reboot seed-00001?" }).waitFor();
  await page.keyboard.press("Escape");
  await becomes(() => link.evaluate((element) => element === document.activeElement), true);

  await row.getByRole("link", { name: /^host-/ }).click({ button: "right" });
  await page.getByRole("menu", { name: /^host-/ }).getByRole("menuitem", { name: "Drain" }).waitFor();
});

test("labels, protection, failover and snapshots apply to all selected VMs, which stay selected", async () => {
  const page = await browser.visit("/vms");
  const names = ["seed-00001", "seed-00002", "seed-00003"];
  await select(page, names[0], names[2]);
  for (const [verb, fields, sends, label, holds] of [
    ["Labels", { "Add or change": "tier=gold\nold=yes" }, "Save", "Labels", ({ spec }) => spec.labels.old === "yes"],
    ["Labels", { Remove: "old" }, "Save", "Labels", ({ spec }) => spec.labels.tier === "gold" && !spec.labels.old],
    ["Protect", {}, "Save", "Protection", ({ spec }) => spec.deletionProtection],
    ["Snapshot", { Name: "all" }, "Take snapshot", "Snapshots", async ({ name }) => (await call(cluster, "GET", `${path(name)}/snapshots/all`)).state === "ready"],
  ]) {
    await act(page, fields.Remove ? "3 VMs" : names[1], verb, fields, sends);
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await result(page, `${label} of 3 VMs: done`);
    for (const name of names) assert.ok(await holds(await read(name)), `${verb} ${name}`);
  }
  await page.getByRole("button", { name: "Clear" }).click();
  await act(page, names[0], "Protect", {}, "Save");
  await result(page, "Protection of seed-00001: done");
  assert.equal((await read(names[0])).spec.deletionProtection, undefined);
  // A VM with snapshots cannot have this failover.
  await select(page, "seed-00009", "seed-00010");
  await act(page, "2 VMs", "Failover", { "If its host is lost": "rebuild" }, "Save");
  await result(page, "Failover of 2 VMs: done");
  for (const name of ["seed-00009", "seed-00010"]) assert.equal((await read(name)).spec.failover, "rebuild");
});

test("the VMs for which a change failed are named, and can be tried again", async () => {
  await settle(await call(cluster, "POST", `${path("seed-00005")}/snapshots`, { name: "twice" }));
  const page = await browser.visit("/vms");
  await select(page, "seed-00004", "seed-00006");
  await act(page, "3 VMs", "Snapshot", { Name: "twice" }, "Take snapshot");
  await result(page, "Snapshots of 3 VMs: 2 done, 1 failed");
  await press(page, "Show");
  await page.getByRole("dialog").getByRole("row", { name: /seed-00005 .*has a snapshot twice already/ }).waitFor();
  await page.getByRole("button", { name: "Close" }).click();
  await settle(await call(cluster, "DELETE", `${path("seed-00005")}/snapshots/twice`));
  await press(page, "Try again");
  await result(page, "Snapshots of 3 VMs: done");
});

test("a batch ends with how many of its parts failed, also in the title of a hidden tab", async () => {
  const page = await browser.visit("/vms");
  await select(page, "seed-00004", "seed-00006");
  await page.getByRole("button", { name: "Pause" }).click();
  await settle(await call(cluster, "POST", `${path("seed-00005")}:stop`, {}));
  await page.evaluate(() => Object.defineProperty(document, "hidden", { value: true }));
  await page.getByRole("dialog").getByRole("button", { name: "Pause" }).click();
  await result(page, "Pause 3 VMs: 2 done, 1 failed");
  await page.waitForFunction(() => document.title.includes("Pause 3 VMs: 2 done, 1 failed"));
  await page.locator(".latest").getByText("Pause several VMs").waitFor();
  await settle(await call(cluster, "POST", `${path("seed-00005")}:start`, {}));
  await press(page, "Try again");
  await result(page, "Pause 3 VMs: done");
  assert.equal((await read("seed-00005")).phase, "paused");
  await page.getByRole("cell", { name: "paused" }).nth(2).waitFor();
  await page.getByRole("button", { name: "Resume", exact: true }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Resume" }).click();
  await result(page, "Resume 3 VMs: done");
});

test("a VM is renamed under its open page, cloned and rebuilt", async () => {
  const { id } = await read("seed-00007");
  const page = await browser.visit("/vms/default/seed-00007/disks");
  await act(page, "seed-00007", "Rename", { "New name": "mail-1" });
  await page.getByRole("heading", { name: "mail-1", level: 1 }).waitFor();
  assert.equal(page.url(), `${browser.address}/vms/default/mail-1/disks`);

  await act(page, "mail-1", "Clone", { "New name": "seed-00008" });
  await page.getByText("the name of another VM").waitFor();
  await page.getByRole("button", { name: "Cancel" }).click();
  await act(page, "mail-1", "Clone");
  await result(page, "Clone mail-1 to mail-2: done");
  assert.equal((await read("mail-2")).phase, "running");
  assert.equal((await call(cluster, "GET", `${path("mail-1")}/snapshots`)).snapshots, undefined);

  const { spec } = await read("mail-1");
  const labels = { app: "mail" };
  await call(cluster, "PATCH", path("mail-1"), { spec: { ...spec, labels, placement: { apartFrom: labels } } });
  await page.reload();
  await act(page, "mail-1", "Clone");
  await page.getByText("A clone starts on the original's host").first().waitFor();
  assert.equal((await call(cluster, "GET", `${path("mail-1")}/snapshots`)).snapshots, undefined);

  await act(page, "mail-1", "Rebuild", { Image: "fresh", confirm: "mail-1" });
  await result(page, "Rebuild mail-1: done");
  const rebuilt = await read("mail-1");
  assert.deepEqual([rebuilt.id, rebuilt.spec.image], [id, "fresh"]);
});

test("a viewer has no menus", async () => {
  const { bearer } = await call(cluster, "POST", "/v1/credentials", { name: "guest", role: "viewer", project: "-" });
  const page = await browser.visit("/vms", { signedIn: false });
  await page.getByLabel("Credential").fill(bearer);
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("table").getByRole("link", { name: "seed-00001" }).press(".");
  assert.equal(await page.getByRole("menu").or(page.getByRole("button", { name: "Actions for" })).count(), 0);
});

const schedules = async () => (await call(cluster, "GET", "/v1/hosts")).hosts.map(({ schedule }) => schedule);

test("selected hosts are cordoned and opened together", async () => {
  const page = await browser.visit("/hosts");
  await select(page, "host-0001", "host-0002");
  for (const [button, verb, expected, shown] of [["Cordon", "Cordon", "cordoned", "cordoned"], ["Open for VMs", "Open", "open", "ready"]]) {
    await page.getByRole("button", { name: button }).click();
    if (button === "Cordon") await page.getByRole("dialog").getByRole("button", { name: button }).click();
    await result(page, `${verb} 2 hosts: done`);
    assert.deepEqual(await schedules(), [expected, expected, "open"]);
    await page.locator("tr.chosen", { hasText: shown }).nth(1).waitFor();
  }
});

test("the other verbs open their dialogs", async () => {
  const page = await browser.visit("/hosts/host-0003");
  const vm = await page.getByRole("table", { name: "VMs" }).getByRole("link").first().innerText();
  for (const [row, verb, title] of [["host-0003", "Silence", "Silence alerts about host-0003"], ["host-0003", "Notes", "Notes of host-0003"], [vm, "Change", `Change ${vm}`], [vm, "Snapshot", `Take a snapshot of ${vm}`]]) {
    await act(page, row, verb, {}, "");
    await page.getByRole("dialog", { name: title }).getByRole("button", { name: "Cancel" }).click();
  }
});
