// Storage pools that an admin adds, changes and deletes.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { call, until, untilIdle } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { accessible, act, actByCommand, button, fill, refused, row, submit, type, visitAs } from "./steps.mjs";

let cluster;
let browser;
const api = (...request) => call(cluster, ...request);
const pool = (page, text) => row(page, "Pools", text);

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "2");
  await api("POST", "/v1/images", { name: "os" });
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

test("a pool is created for one host, given to all, and deleted", async () => {
  const page = await browser.visit("/pools", { bypassCSP: true });
  const dialog = await fill(button(page, "New pool"), { Name: "fast", Location: "mnt/fast", Hosts: "host-0002" });
  await refused(dialog, "absolute");
  await accessible(page);
  await type(dialog, { Location: "/mnt/fast" });
  await submit(dialog);
  await pool(page, "/mnt/fast").filter({ hasText: /1 host:\s*host-0002/ }).waitFor();

  await act(button(pool(page, "/mnt/fast"), "Change"), { Hosts: "" });
  await pool(page, "/mnt/fast").filter({ hasText: "2 hosts" }).waitFor();
  await accessible(page);

  await act(button(pool(page, "/mnt/fast"), "Delete"), { Type: "fast" });
  await pool(page, "fast").waitFor({ state: "detached" });
});

test("the form's command creates a pool, which stays while it has disks", async () => {
  const page = await browser.visit("/pools");
  await actByCommand(button(page, "New pool"), { Name: "busy", Location: "/mnt/busy", Hosts: "host-0001, host-0002" });
  await until(cluster, "/v1/pools/busy", ({ hosts }) => hosts?.length === 2);
  await api("POST", "/v1/projects/default/vms", { name: "db", spec: { image: "os", vcpus: 1, memoryMib: 64, rootDiskMib: 64, pool: "busy" } });
  await untilIdle(cluster);

  const dialog = await fill(button(pool(page, "/mnt/busy"), "Delete"), { Type: "busy" });
  await button(dialog, "Delete").click();
  await dialog.getByRole("alert").getByText("has disks of VMs or volumes").waitFor();
});

test("a pool names the hosts on which it is missing", async () => {
  // Simulated hosts see every pool.
  const pools = [{ id: "1", name: "nfs", location: "/mnt/nfs", hosts: ["host-0001"], missingOn: ["host-0002"], etag: "1" }];
  const page = await browser.visit("/pools", { prepare: (context) => context.route(/\/v1\/pools\?/, (route) => route.fulfill({ json: { pools } })) });
  await pool(page, "Missing on host-0002").waitFor();
  await page.getByText("novacron doctor").waitFor();
});

test("only admins change pools, and none that is only in cluster.toml", async () => {
  await api("POST", "/v1/pools", { name: "slow", location: "/mnt/slow" });
  const admins = await browser.visit("/pools");
  await pool(admins, "Set in cluster.toml").waitFor();
  assert.equal(await pool(admins, "Set in cluster.toml").getByRole("button").count(), 0);

  const { bearer } = await api("POST", "/v1/credentials", { name: "olga", role: "operator", project: "-" });
  const page = await visitAs(browser, bearer, "/pools");
  await pool(page, "/mnt/slow").waitFor();
  assert.equal(await page.getByRole("button", { name: /^(New pool|Change|Delete)$/ }).count(), 0);
});
