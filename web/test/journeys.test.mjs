// User journeys from the first visit on, against a cluster with simulated hosts.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { call } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { becomes } from "./eventually.mjs";
import { stopClock } from "./steps.mjs";

let cluster;
let browser;

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "3", "--seed-vms", "60");
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

const rows = (page) => page.locator("table[aria-label=VMs] tbody tr[aria-rowindex]");

test("sign-in refuses a wrong credential, and then opens the requested page", async () => {
  const page = await browser.visit("/vms?q=seed-00007", { signedIn: false });
  await page.getByLabel("Credential").fill("nct.wrong");
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("alert").filter({ hasText: "is malformed" }).waitFor();
  await page.getByLabel("Credential").fill(JSON.stringify({ bearer: cluster.bearer }));
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("link", { name: "seed-00007" }).waitFor();
  await becomes(() => rows(page).count(), 1);
});

test("a link signs in once, and signing out ends the session", async () => {
  const link = browser.address + (await browser.code());
  const page = await browser.visit("/", { signedIn: false });
  for (const works of [true, false]) {
    await page.goto("about:blank");
    await page.goto(link);
    if (!works) break;
    await page.getByRole("button", { name: "Sign out" }).click();
    await page.getByRole("heading", { name: "Sign in to NovaCron" }).waitFor();
  }
  await page.getByText("This link was used already").waitFor();
});

test("form input survives an expired session", async () => {
  const page = await browser.visit("/vms/new");
  await page.getByLabel("Name").fill("kept");
  await page.context().clearCookies();
  // The page notices at its next request.
  const dialog = page.getByRole("dialog", { name: "Your session has ended" });
  await dialog.waitFor();
  // Esc does not dismiss the dialog, however often it is pressed.
  for (let press = 0; press < 3; press++) await page.keyboard.press("Escape");
  await dialog.getByLabel("Credential").fill(cluster.bearer);
  await dialog.getByRole("button", { name: "Sign in" }).click();
  await dialog.waitFor({ state: "detached" });
  await page.getByRole("button", { name: "Create", exact: true }).click();
  await page.getByRole("heading", { name: "kept", level: 1 }).waitFor();
});

test("a draft survives a reload, but not Cancel or a new sign-in", async () => {
  const path = "/v1/projects/default/vms/seed-00010";
  const { spec, etag } = await call(cluster, "GET", path);
  const page = await browser.visit("/vms/default/seed-00010");
  const dialog = page.getByRole("dialog");
  const [cpus, memory] = ["CPUs", "Memory"].map((name) => dialog.getByLabel(name));
  const open = () => page.getByRole("button", { name: "Change", exact: true }).click();
  await open();
  await cpus.fill("7");
  // Another client changes the VM meanwhile.
  await call(cluster, "PATCH", path, { spec: { ...spec, memoryMib: 3072 }, etag });
  await page.reload();
  await open();
  assert.deepEqual([await cpus.inputValue(), await memory.inputValue()], ["7", "3G"]);
  await dialog.getByText("edits that you made earlier").waitFor();
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await open();
  assert.equal(await cpus.inputValue(), String(spec.vcpus));

  await page.goto(`${browser.address}/vms/new`);
  await page.getByLabel("Name").fill("mine");
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByRole("heading", { name: "Sign in to NovaCron" }).waitFor();
  await page.goto("about:blank");
  await page.goto(`${browser.address}/vms/new${await browser.code()}`);
  assert.equal(await page.getByLabel("Name").inputValue(), "");
});

test("a VM is offered the images of its project", async () => {
  await call(cluster, "POST", "/v1/projects", { name: "red" });
  await call(cluster, "POST", "/v1/images", { name: "own", project: "red" });
  const page = await browser.visit("/vms/new");
  const image = page.getByLabel("Image");
  const chosen = (name) => image.locator("option:checked", { hasText: name }).waitFor({ state: "attached" });
  await chosen("seed");
  assert.ok(!(await image.innerText()).includes("own"));
  await page.getByLabel("Project").selectOption("red");
  await chosen("seed");
  await image.selectOption("own");
  await page.getByLabel("Project").selectOption("default");
  await chosen("seed");
});

test("how full a host is follows from its VMs without a reload", async () => {
  const { vms } = await call(cluster, "GET", "/v1/hosts/host-0001");
  const page = await browser.visit("/hosts");
  const count = (vms) => page.getByRole("row", { name: /host-0001/ }).getByRole("link", { name: String(vms), exact: true });
  await count(vms).waitFor();
  await call(cluster, "POST", "/v1/projects/default/vms", { name: "one-more", spec: { vcpus: 1, memoryMib: 64, image: "seed", host: "host-0001" } });
  await count(vms + 1).waitFor();
});

test("a node that hangs counts as unreachable", async () => {
  const page = await browser.visit("/");
  await page.route("**/v1/events:watch?*", () => undefined);
  const now = Date.now();
  await page.clock.setFixedTime(now);
  await page.reload();
  await page.settled();
  const lost = page.getByText("No events arrive.").first();
  assert.equal(await lost.count(), 0);
  await page.clock.setFixedTime(now + 13_000);
  await lost.waitFor();
});

test("an invalid field is marked, and once it is corrected the VM is created and runs", async () => {
  const page = await browser.visit("/vms/new");
  await page.getByLabel("Name").fill("web-1");
  await page.getByLabel("CPUs").fill("9999");
  await page.getByText("it must be 1 to 512").waitFor();
  assert.equal(await page.getByLabel("CPUs").getAttribute("aria-invalid"), "true");
  await page.getByLabel("CPUs").fill("two");
  await page.getByText("must be a number").waitFor();
  await page.getByLabel("CPUs").fill("2");
  await page.getByText(/It would run on host-000\d/).waitFor();
  await page.getByRole("button", { name: "Create", exact: true }).click();
  await page.getByRole("heading", { name: "web-1", level: 1 }).waitFor();
  await page.locator(".about").getByText("running").waitFor();
  assert.equal((await call(cluster, "GET", "/v1/projects/default/vms/web-1")).spec.vcpus, 2);
});

test("filter and order are in the URL and survive a reload", async () => {
  const page = await browser.visit("/vms");
  await page.getByRole("button", { name: "Name" }).click();
  await page.getByLabel("Filter VMs").fill("state:running seed-0001");
  await page.reload();
  await page.getByRole("link", { name: "seed-00019" }).waitFor();
  await becomes(() => rows(page).count(), 10);
  assert.match(await rows(page).first().innerText(), /seed-00019/);
  assert.match(page.url(), /q=state%3Arunning\+seed-0001/);
});

test("many VMs are stopped with one question, and the table follows", async () => {
  const page = await browser.visit("/vms?q=seed-0002");
  await page.getByLabel("Select seed-00020").click();
  await page.getByLabel("Select seed-00024").click({ modifiers: ["Shift"] });
  await page.getByRole("group", { name: "5 selected" }).getByRole("button", { name: "Stop" }).click();
  const dialog = page.getByRole("dialog", { name: "Stop 5 VMs?" });
  assert.match(await dialog.locator("code").innerText(), /^novacron vm stop seed-00020 .*seed-00024$/);
  await dialog.getByRole("button", { name: "Stop" }).click();
  await page.getByRole("status").getByText("Stop 5 VMs: done").waitFor();
  await page.getByRole("button", { name: "Clear" }).click();
  await page.getByRole("button", { name: "stopped 5" }).waitFor();
});

test("deleting shows what is lost and requires the name", async () => {
  const page = await browser.visit("/vms/default/seed-00059");
  await page.getByRole("button", { name: "Delete" }).click();
  const dialog = page.getByRole("dialog", { name: "Delete seed-00059?" });
  await dialog.getByText("Its disks are kept for up to a day").waitFor();
  const button = dialog.getByRole("button", { name: "Delete" });
  assert.equal(await button.isDisabled(), true);
  await dialog.getByLabel(/Type .seed-00059. to confirm/).fill("seed-00059");
  await button.click();
  await page.getByRole("heading", { name: "VMs", level: 1 }).waitFor();
  await page.getByLabel("Filter VMs").fill("seed-00059");
  await page.getByText("Nothing matches the filter.").waitFor();
});

test("the keyboard alone leads everywhere", async () => {
  const page = await browser.visit("/");
  await stopClock(page);
  await page.keyboard.press("g");
  await page.keyboard.press("v");
  await page.getByRole("heading", { name: "VMs", level: 1 }).waitFor();
  await page.keyboard.press("/");
  await page.keyboard.type("seed-00003");
  assert.match(page.url(), /q=seed-00003/);
  await page.keyboard.press("Control+k");
  await page.keyboard.type("host-0002");
  await page.getByRole("option", { name: "host-0002", selected: true }).waitFor();
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "host-0002", level: 1 }).waitFor();
  await page.keyboard.press("?");
  await page.getByRole("dialog", { name: "Keys" }).waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("dialog", { name: "Keys" }).waitFor({ state: "detached" });
});

test("the mouse alone leads everywhere too, on a phone as well", async () => {
  const page = await browser.visit("/");
  await page.getByRole("button", { name: "Search…" }).click();
  await page.getByRole("combobox").fill("host-000");
  await page.getByRole("option", { name: "host-0002" }).click();
  await page.getByRole("heading", { name: "host-0002", level: 1 }).waitFor();
  await page.getByRole("contentinfo").getByRole("button").click();
  await page.getByRole("link", { name: "All operations" }).click();
  await page.getByRole("heading", { name: "Operations", level: 1 }).waitFor();

  await page.goto(`${browser.address}/vms?q=nobody`);
  await page.getByRole("button", { name: "Show all" }).click();
  await page.getByRole("button", { name: /^running/ }).click();
  assert.match(page.url(), /q=state%3Arunning/);

  await page.setViewportSize({ width: 375, height: 720 });
  await page.getByRole("button", { name: "Menu" }).click();
  await page.getByRole("link", { name: "Hosts", exact: true }).click();
  await page.getByRole("heading", { name: "Hosts", level: 1 }).waitFor();
});

test("a page that cannot be loaded offers a reload", async () => {
  const page = await browser.visit("/");
  await page.route("**/more.js", (route) => route.abort());
  await page.goto(`${browser.address}/images`);
  await page.getByRole("heading", { name: "This page could not be loaded" }).waitFor();
  await page.unroute("**/more.js");
  await page.getByRole("button", { name: "Reload" }).click();
  await page.getByRole("heading", { name: "Images", level: 1 }).waitFor();
});

test("a drain shows where each VM goes, and restore undoes it", async () => {
  const page = await browser.visit("/hosts/host-0003");
  await page.getByRole("button", { name: "Drain" }).click();
  const dialog = page.getByRole("dialog", { name: "Drain host-0003?" });
  await dialog.getByRole("cell", { name: /host-000[12]/ }).first().waitFor();
  await dialog.getByRole("button", { name: "Drain" }).click();
  await page.locator(".about").getByText("drained").waitFor();
  await page.getByRole("button", { name: "Restore" }).click();
  await page.locator(".about").getByText("ready").waitFor();
});

test("names are not interpreted as HTML", async () => {
  const until = new Date(Date.now() + 3_600_000).toISOString();
  await call(cluster, "PUT", "/v1/silences/quiet", { what: { rule: "host-lost", reason: "<img src=x onerror=alert(1)>", until } });
  const page = await browser.visit("/alerts");
  await page.getByText("<img src=x onerror=alert(1)>").waitFor();
});

test("nothing is cut off on a phone", async () => {
  for (const path of ["/", "/vms", "/vms/new", "/vms/default/seed-00001", "/hosts/host-0001", "/alerts", "/settings"]) {
    const page = await browser.visit(path, { viewport: { width: 375, height: 720 } });
    const wide = await page.evaluate(() => [document.documentElement, document.querySelector("main")].map((part) => part.scrollWidth - part.clientWidth));
    assert.deepEqual(wide, [0, 0], `${path} fits into 375 pixels`);
    await page.context().close();
  }
});
