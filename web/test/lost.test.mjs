// Kills a node while a page is open. The page continues with another node, and explains the failure.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { call } from "./api.mjs";
import { open } from "./browser.mjs";
import { becomes } from "./eventually.mjs";
import { startNodes } from "./nodes.mjs";

let cluster;
let browser;

before(async () => {
  cluster = await startNodes(["n1", "n2", "n3"]);
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

test("a killed node is one problem, and its VMs are unknown without a reload", async () => {
  await call(cluster, "POST", "/v1/images", { name: "tiny" });
  for (const name of ["a", "b", "c"]) await call(cluster, "POST", "/v1/projects/default/vms", { name, spec: { vcpus: 1, memoryMib: 64, image: "tiny", labels: { "no-backup": "test" } } });
  const page = await browser.visit("/");
  await page.getByRole("heading", { name: "All is well.", level: 1 }).waitFor();
  await page.getByRole("link", { name: /3 running/ }).waitFor();

  // The first node is also the leader.
  await cluster.kill("n1");
  await page.getByRole("heading", { name: "Node n1 is unreachable" }).waitFor();
  await page.getByText("Its host is lost; the state of 1 VM is unknown.").waitFor();
  await page.getByRole("link", { name: /1 unknown/ }).waitFor();
  await becomes(() => page.locator(".problem").count(), 1);

  await page.getByRole("button", { name: "Confirm it is off" }).click();
  const dialog = page.getByRole("dialog", { name: "Is host-n1 powered off?" });
  await dialog.getByRole("textbox").fill("host-n1");
  await dialog.getByRole("button", { name: "Confirm it is off" }).click();
  await page.getByRole("status").filter({ hasText: "host-n1: done" }).waitFor();
});

test("another node is made the leader, and the lost one is removed once its VM is", async () => {
  const page = await browser.visit("/vms?q=host:host-n1");
  const dialog = page.getByRole("dialog");
  const table = page.getByRole("table", { name: "VMs" });
  const name = await table.getByRole("link").first().innerText();
  await table.getByRole("link", { name, exact: true }).click();
  await page.getByRole("button", { name: "Delete" }).click();
  await dialog.getByRole("textbox").fill(name);
  await dialog.getByRole("button", { name: "Delete" }).click();
  await page.getByRole("heading", { name: "VMs", level: 1 }).waitFor();
  await table.getByRole("link", { name, exact: true }).waitFor({ state: "detached" });

  await page.goto(browser.address);
  await page.getByText("Its host is lost, without VMs.").waitFor();

  await page.goto(`${browser.address}/settings/nodes`);
  const row = (name) => page.getByRole("row", { name });
  await row("voter").getByRole("button", { name: "Make leader" }).click();
  const named = /n[23]/.exec(await dialog.getByRole("heading").innerText())[0];
  await dialog.getByRole("button", { name: "Make leader" }).click();
  await row(new RegExp(`^${named} leader`)).waitFor();

  await row(/^n1/).getByRole("button", { name: "Remove" }).click();
  await dialog.getByRole("textbox").fill("n1");
  await dialog.getByRole("button", { name: "Remove" }).click();
  await row(/^n1/).waitFor({ state: "detached" });
});
