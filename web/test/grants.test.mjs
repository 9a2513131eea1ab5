// The holder of a grant gets its VMs and the buttons of its actions, and no page makes a call that is closed to it.
import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { call, until, untilIdle } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { act, button, fill, heading, link, refused, row, run, type, visitAs } from "./steps.mjs";

const WEB = "/vms/shop/web";
const LABELS = { team: "shop" };

let cluster;
let browser;
let directory;
/** The calls that the cluster has refused with 403. */
const denied = [];
const api = (...request) => call(cluster, ...request);
const idle = () => untilIdle(cluster);
const result = (page, what) => page.getByRole("status").getByText(what).waitFor();

before(async () => {
  directory = await mkdtemp(join(tmpdir(), "novacron-store-"));
  cluster = await start("--nodes", "1", "--hosts", "2");
  await api("POST", "/v1/images", { name: "debian" });
  await api("POST", "/v1/projects", { name: "shop" });
  await api("POST", "/v1/projects/shop/networks", { name: "lab" });
  const create = (project, name, more) => api("POST", `/v1/projects/${project}/vms`, { name, spec: { vcpus: 1, memoryMib: 64, image: "debian", ...more } });
  await create("shop", "web", { labels: LABELS, nics: [{ network: "lab" }] });
  await create("default", "cache", { labels: LABELS });
  await create("shop", "payroll");
  await idle();
  await api("POST", "/v1/projects/shop/vms/web/snapshots", { name: "first" });
  await idle();
  await api("POST", "/v1/data-key", {});
  await api("POST", "/v1/stores", { name: "nas", url: join(directory, "nas"), secret: { password: "correct horse" } });
  await api("PUT", "/v1/backup-policies/nightly", { policy: { store: "nas", project: "shop", labels: LABELS, everySeconds: 86_400, keep: { last: 5 } } });
  await until(cluster, "/v1/projects/shop/backups", ({ backups }) => backups?.[0].state === "complete");
  await idle();
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(async () => {
  await (browser ?? cluster)?.end();
  await rm(directory, { recursive: true, force: true });
  assert.deepEqual(denied, []);
});

let holders = 0;
async function holder(only, path, project) {
  const { bearer } = await api("POST", "/v1/credentials", { name: `holder-${++holders}`, only, labels: LABELS, project: project || "-" });
  const prepare = (context) => context.on("response", (response) => response.status() === 403 && denied.push(response.url()));
  return visitAs(browser, bearer, path, { prepare });
}

async function go(page, path) {
  await page.goto(browser.address + path);
  await page.getByText("Live", { exact: true }).waitFor();
  await page.settled();
}

test("an admin creates a grant, and the list shows its actions and labels", async () => {
  const page = await browser.visit("/access");
  const dialog = await fill(button(page, "New credential"), { Name: "night-shift", "Only VMs": "team=shop" });
  await refused(dialog, "needs a list of actions");
  await type(dialog, { "Only these": "power, console" });
  await run(dialog, "--help");
  await button(dialog, "New credential").click();
  await row(page, "Credentials", "only power, console").getByText("team=shop").waitFor();
});

for (const project of [undefined, "shop"]) {
  test(`every link leads to a page that works, with a grant for ${project ?? "all projects"}`, async () => {
    const page = await holder("power,console,snapshot,backup,restore", "/vms", project);
    await link(row(page, "VMs"), "web").waitFor();
    assert.deepEqual(await row(page, "VMs").getByRole("link").allInnerTexts(), project ? ["web"] : ["cache", "web"]);
    assert.deepEqual(await page.locator(".spots li > a").evaluateAll((links) => links.map(({ pathname }) => pathname)), ["/", "/vms", "/operations", "/alerts", "/events", "/backups", "/access"]);
    const paths = new Set(["/"]);
    for (const path of paths) {
      await go(page, path);
      assert.doesNotMatch(await page.locator("main").innerText(), /closed to you|no such|could not be read|payroll/, path);
      const found = await page.locator("a[href^='/']:not([target])").evaluateAll((links) => links.map(({ pathname }) => pathname));
      for (const next of found) paths.add(next);
    }
    assert.ok(paths.has(`${WEB}/backups`) && paths.has("/vms/usage"));
    assert.deepEqual(denied, []);
    await go(page, "/images");
    await heading(page, "This page is closed to you");
  });
}

const BUTTONS = {
  view: [],
  exec: [],
  power: ["Stop", "Reboot", "Pause", "Suspend"],
  console: ["Console", "Screen"],
  snapshot: ["Take snapshot", "Delete"],
  backup: ["Back up now"],
  restore: ["Roll back", "Restore"],
};

test("each action brings only its own buttons", async () => {
  for (const [only, expected] of Object.entries(BUTTONS)) {
    const page = await holder(only, WEB);
    const found = [];
    for (const [tab, table] of [["hardware", "Hardware"], ["disks", "Snapshots"], ["backups", "Backups"]]) {
      await go(page, `${WEB}/${tab}`);
      await row(page, table).first().waitFor();
      await page.settled();
      found.push(...(await page.locator("main button:not(th *, .command *, [aria-haspopup]), .tabs a:is([href$=console], [href$=screen])").allInnerTexts()));
    }
    assert.deepEqual([...new Set(found)], expected, only);
    await page.context().close();
  }
});

test("the granted actions work", async () => {
  const page = await holder("power,console,snapshot,backup,restore", `${WEB}/console`);
  await page.frameLocator("iframe").getByText("Connected").waitFor();
  await go(page, `${WEB}/disks`);
  await act(button(page, "Take snapshot"), { Name: "second" });
  await act(button(row(page, "Snapshots", "second"), "Roll back"), { Type: "web" });
  await result(page, "Roll back web: done");
  await go(page, `${WEB}/backups`);
  await act(button(page, "Back up now"));
  await result(page, "Back up web: done");
  const dialog = await fill(button(page, "Restore").first(), { Type: "web" });
  assert.equal(await dialog.getByRole("radio").count(), 1);
  await button(dialog, "Restore").click();
  await result(page, "Restore web: done");
  await go(page, "/vms");
  await page.getByLabel("Select all").check();
  await act(button(page, "Stop"));
  await result(page, "Stop 2 VMs: done");
  assert.deepEqual(denied, []);
});
