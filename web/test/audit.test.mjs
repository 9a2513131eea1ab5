// The audit trail, with its filters, for the admins of the cluster and of a project.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { call, until } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { becomes } from "./eventually.mjs";
import { accessible, button, link, row, run, visitAs } from "./steps.mjs";

const MARKUP = "<img src=x>";

let cluster;
let browser;
const bearers = {};
const as = (name, ...request) => call({ ...cluster, bearer: bearers[name] }, ...request);
const records = (page, text) => row(page, "Audit", text);

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "1", "--seed-vms", "2");
  await call(cluster, "POST", "/v1/projects", { name: "shop" });
  for (const [name, role, project] of [["ada", "operator", "-"], ["vic", "viewer", "-"], ["sam", "admin", "shop"]]) bearers[name] = (await call(cluster, "POST", "/v1/credentials", { name, role, project })).bearer;
  await until(cluster, "/v1/projects/default/vms/seed-00001", ({ phase, operation }) => phase === "running" && !operation);
  await as("ada", "POST", "/v1/projects/default/vms/seed-00001:stop", {});
  await as("sam", "POST", "/v1/projects/shop/networks", { name: "lab" });
  await assert.rejects(as("vic", "POST", "/v1/projects/default/vms/seed-00002:reboot", {}));
  await until(cluster, "/v1/audit", ({ records = [] }) => Object.keys(bearers).every((name) => records.some(({ credential }) => credential === name)));
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

test("each filter narrows the records, and the command lists the same", async () => {
  const page = await browser.visit("/access", { bypassCSP: true });
  await link(page, "Audit").click();
  await records(page, "Networks/CreateNetwork").waitFor();
  await button(records(page, "Vms/StopVm"), "Changes").click();
  await page.getByRole("dialog").getByText("desired: running → stopped").waitFor();
  await button(page, "Close").click();
  await accessible(page);
  const shows = async (name, count = 1) => {
    await records(page, "Networks/CreateNetwork").waitFor({ state: "detached" });
    await records(page, name).waitFor();
    await becomes(() => records(page).count(), count);
    assert.match(await run(page, ""), new RegExp(name));
  };
  for (const [label, value, count] of [["Credential or user", "ada", 1], ["Object", "seed-00001", 2], ["Call", "stopvm", 1]]) {
    await page.getByLabel(label, { exact: true }).fill(value);
    await page.keyboard.press("Enter");
    await shows("Vms/StopVm", count);
    await page.goto(`${browser.address}/audit`);
    await records(page, "Networks/CreateNetwork").waitFor();
  }
  await button(page, "Refused").click();
  await shows("Vms/RebootVm");
  await records(page, "permission denied").waitFor();
  await Promise.all([page.waitForRequest(/audit\?.*refused=true&since=\d{4}-/), button(page, "1 h").click()]);
  await shows("Vms/RebootVm");
});

test("unreachable nodes are named, and markup in a record stays text", async () => {
  const page = await browser.visit("/audit");
  const json = { records: [{ chain: "changes", number: "1", at: new Date().toISOString(), person: MARKUP, object: MARKUP, detail: MARKUP, result: "OK" }], silentNodes: ["n2"], incompleteChains: ["access-9"] };
  await page.route("**/v1/audit?*", (route) => route.fulfill({ json }));
  await button(page, "Refresh").click();
  await page.getByText("Accesses through n2 are missing").waitFor();
  await page.getByText("are missing: access-9").waitFor();
  assert.equal(await records(page).getByText(MARKUP).count(), 3);
  assert.equal(await page.locator("main img").count(), 0);
});

test("a project's admin sees the project's records, and an operator none", async () => {
  const page = await visitAs(browser, bearers.sam, "/audit");
  await records(page, "shop/lab").waitFor();
  assert.equal(await records(page, "seed-0000").count(), 0);
  await (await visitAs(browser, bearers.ada, "/audit")).getByText("Only admins see this.").waitFor();
});

test("long names of calls fit a phone", async () => {
  const page = await browser.visit("/audit", { viewport: { width: 390, height: 800 } });
  await records(page, "Credentials/CreateCredential").first().waitFor();
  assert.deepEqual(await page.$$eval("main, td", (all) => all.filter((it) => it.scrollWidth > it.clientWidth).map((it) => it.innerText)), []);
});
