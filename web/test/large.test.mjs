// Journeys in a cluster with 5,000 VMs.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { call } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";

const VMS = 5000;
const PATH = "/v1/projects/default/vms/seed-04321";
let cluster;
let browser;

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "50", "--seed-vms", String(VMS));
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

test("one VM among 5,000 is found, explained and restarted in seven steps", async () => {
  const { spec, etag, host } = await call(cluster, "GET", PATH);
  await call(cluster, "PATCH", PATH, { spec: { ...spec, vcpus: spec.vcpus + 1, cpu: "host", description: "Sends the invoices" }, etag });
  const page = await browser.visit("/");
  const tab = (name) => page.locator(".tabs").getByRole("link", { name }).click();
  // Each step is one thing that the user does, and what the page must then say.
  const steps = [
    [() => page.keyboard.press("Control+k"), page.getByRole("combobox")],
    [() => page.keyboard.type("invoices"), page.getByRole("option", { name: /seed-04321.*Sends the invoices/ })],
    [() => page.keyboard.press("Enter"), page.getByText("A change waits for the next start. Reboot the VM to apply it.")],
    [() => tab("History"), page.getByRole("listitem").filter({ hasText: `CPUs ${spec.vcpus} → ${spec.vcpus + 1}` }).filter({ hasText: "admin" })],
    [() => tab("Placement"), page.getByRole("row", { name: host }).filter({ hasText: "the VM is here" })],
    [() => page.getByRole("button", { name: "Reboot" }).click(), page.getByRole("dialog", { name: "Reboot seed-04321?" })],
    [() => page.keyboard.press("Enter"), page.getByRole("status").getByText("Reboot seed-04321: done")],
  ];
  for (const [act, result] of steps) {
    await act();
    await result.waitFor();
  }
  const { phase, restartNeeded } = await call(cluster, "GET", PATH);
  assert.deepEqual([phase, restartNeeded], ["running", undefined]);
});

test("the server finds the busiest VMs, and an action on thousands needs their number and shows the filter as its command", async () => {
  const page = await browser.visit("/vms?q=project:default");
  await page.getByText(`${VMS.toLocaleString("en")} in total`).waitFor();
  const asked = page.waitForRequest(/\/v1\/use\/vms\?orderBy=cpus&limit=500&filter=project%3Ddefault/);
  await page.getByRole("button", { name: "CPU usage" }).click();
  await asked;
  await page.locator("tr[aria-rowindex='2']").getByText("%").waitFor();

  await page.getByLabel("Select all").click();
  await page.getByRole("button", { name: "Migrate" }).click();
  const dialog = page.getByRole("dialog", { name: "Migrate 5,000 VMs?" });
  await dialog.getByLabel("Type “5000” to confirm").waitFor();
  assert.equal(await dialog.getByRole("button", { name: "Migrate" }).isDisabled(), true);
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await page.getByRole("button", { name: "Reboot" }).click();
  assert.equal(await page.getByRole("dialog").locator("code").innerText(), "novacron vm reboot --selector project=default");
});
