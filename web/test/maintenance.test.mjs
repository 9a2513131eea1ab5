// Plans, starts and follows a maintenance. Simulated hosts have no program and never reboot.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { call, until } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { accessible, button, fill, heading, link, row, submit, type, visitAs } from "./steps.mjs";

let cluster;
let browser;
const api = (...request) => call(cluster, ...request);
const hosts = async () => (await api("GET", "/v1/hosts")).hosts;
const reaches = (status) => until(cluster, "/v1/maintenance", (found) => found.status === status);

before(async () => {
  cluster = await start("--nodes", "3", "--hosts", "3", "--seed-vms", "6");
  browser = await open(cluster);
  await until(cluster, "/v1/projects/-/vms", ({ vms = [] }) => vms.filter(({ phase }) => phase === "running").length === 6);
  // The nodes become voters after the start.
  await until(cluster, "/v1/cluster", ({ nodes, losable }) => nodes.length === 3 && losable === 1);
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

test("a plan with an obstacle cannot be started", async () => {
  const [{ name }] = await hosts();
  await api("POST", `/v1/hosts/${name}:label`, { set: { rack: "a" } });
  await api("POST", "/v1/projects/default/vms", { name: "pinned", spec: { vcpus: 1, memoryMib: 64, image: "seed", placement: { hostLabels: { rack: "a" } } } });
  await until(cluster, "/v1/projects/default/vms/pinned", ({ phase }) => phase === "running");
  const page = await browser.visit("/hosts", { bypassCSP: true });
  const dialog = await fill(button(page, "Maintain all"));
  const [obstacles, starts] = [dialog.getByRole("region", { name: "Plan" }).locator(".wrong"), button(dialog, "Maintain")];
  await obstacles.getByText("program").first().waitFor();
  assert.ok(await starts.isDisabled());
  await accessible(page);
  await type(dialog, { "I reboot": true });
  await obstacles.getByText("pinned").waitFor();
  assert.ok(await starts.isDisabled());
  await type(dialog, { "Shut down": true });
  await starts.click({ trial: true });
  assert.equal(await obstacles.count(), 0);
  assert.equal(await dialog.locator(".command code").innerText(), "novacron cluster maintain --manual --stop-pinned");
});

test("the cluster maintains the selected hosts without the tab that started it", async () => {
  const first = await browser.visit("/hosts");
  for (const { name } of (await hosts()).slice(0, 2)) await first.getByLabel(`Select ${name}`).press("Space");
  await submit(await fill(button(first, "Maintain"), { "I reboot": true, "Shut down": true }));
  await heading(first, "Maintain hosts");
  await first.context().close();

  const page = await browser.visit("/hosts", { bypassCSP: true });
  await link(page, "A maintenance is in progress.").click();
  const { turns } = await api("GET", "/v1/maintenance");
  assert.equal(turns.length, 2);
  for (const [index, { node }] of turns.entries()) {
    await until(cluster, "/v1/maintenance", ({ turns }) => turns[index].step === "running");
    await page.getByText(`${node} is drained.`).waitFor();
    await accessible(page);
    await button(page, "Continue without a reboot").click();
  }
  await reaches("done");
  await row(page, "Machines", "done").nth(1).waitFor();
  assert.deepEqual((await hosts()).map(({ schedule }) => schedule), ["open", "open", "open"]);
});

test("an admin resumes, retries and cancels a stuck maintenance, and an operator only sees it", async () => {
  const { bearer } = await api("POST", "/v1/credentials", { name: "operator", role: "operator", project: "-" });
  const { name } = (await hosts()).at(-1);
  const { operation } = await api("POST", "/v1/maintenance", { options: { hosts: [name], manual: true, stepTimeoutSeconds: 10 } });
  await reaches("stuck");
  const other = await visitAs(browser, bearer, "/hosts");
  await link(other, "A maintenance has stopped after a failure.").click();
  await row(other, "Machines", "running").waitFor();
  assert.equal(await other.locator("main .heading").getByRole("button").count(), 0);

  const page = await browser.visit(`/operations/${operation}`);
  await Promise.all([reaches("running"), button(page, "Retry").click()]);
  await reaches("stuck");
  await button(page, "Resume step").waitFor();
  await submit(await fill(button(page, "Cancel")));
  await page.getByText(`host ${name} stays cordoned`).waitFor();

  await api("POST", `/v1/hosts/${name}:uncordon`, {});
  const again = await api("POST", "/v1/maintenance", { options: { hosts: [name], manual: true, stepTimeoutSeconds: 10 } });
  await page.goto(`${browser.address}/operations/${again.operation}`);
  await reaches("stuck");
  await button(page, "Resume step").click();
  await row(page, "Machines", "done").waitFor();
});

test("the overview shows an unfinished rotation and a shutdown", async () => {
  const page = await browser.visit("/");
  await api("POST", "/v1/authority:rotate", {});
  await page.getByText("The cluster's CA is being replaced").waitFor();

  await api("POST", "/v1/cluster:shutDown", {});
  const shutdown = page.getByText("A shutdown of the cluster has not ended");
  await shutdown.waitFor();
  await page.reload();
  await shutdown.waitFor();
});
