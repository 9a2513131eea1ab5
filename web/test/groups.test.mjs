// A VM group from its creation to its deletion, and a VM's schedule. The tests run in order, on one page.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { call } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { becomes, eventually } from "./eventually.mjs";
import { seed, wave } from "./series.mjs";
import { accessible, act, actByCommand, button, fact, fill, heading, link, refused, row, run, submit, type } from "./steps.mjs";

const SHOP = "/v1/projects/shop";
const WEB = "/groups/shop/web";

let cluster;
let browser;
let page;
const api = (...request) => call(cluster, ...request);
const go = (path) => page.goto(browser.address + path);
const shows = (words) => page.getByText(words).first().waitFor();
const read = (name = "web") => api("GET", `${SHOP}/vm-groups/${name}`);
const members = async () => (await api("GET", `${SHOP}/vms?page.filter=group=web`)).vms ?? [];
const decisive = (source) => page.locator("tr.chosen").filter({ hasText: source }).waitFor();
const until = (holds) => eventually(`the group to pass ${holds}`, read, holds);
const complete = (vms) => until(({ state, counts }) => state === "complete" && counts.healthy === vms && !counts.draining);

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "3");
  for (const name of ["debian", "broken"]) await api("POST", "/v1/images", { name });
  await api("POST", "/v1/projects", { name: "shop" });
  browser = await open(cluster);
  page = await browser.visit("/groups", { bypassCSP: true });
});
after(() => (browser ?? cluster)?.end());

test("the form refuses bad input at its field, and creates the same group as its command", async () => {
  await shows("No groups yet");
  await link(page, "Create group").click();
  const form = page.locator("main form");
  const rules = { "Fewest VMs": "2", "Most VMs": "8", Follows: "load", Target: "50", "VMs at times": "mon-fri 7-20=2", "Health check": "tcp:80", "Time to become": "1s", "Time to drain": "0s" };
  await type(form, { Name: "twin", Project: "shop", Image: "debian", Memory: "128" });
  for (const [label, value] of [["Most VMs", "1"], ["Target", "0"], ["VMs at times", "often"], ["Health check", "udp"]]) {
    await type(form, { ...rules, [label]: value });
    await refused(form, /./);
    await becomes(() => form.getByLabel(new RegExp(`^${label}`)).getAttribute("aria-invalid"), "true");
  }
  await type(form, rules);
  await accessible(page);
  await run(form, "");
  await type(form, { Name: "web" });
  await button(form, "Create group").click();
  await heading(page, "web");
  assert.deepEqual((await complete(2)).spec, (await read("twin")).spec);
  assert.equal((await read()).failover, "rebuild");
  await shows("2 VMs, complete");
});

test("a credential from the page posts a load, and Why names it", async () => {
  await go("/access");
  const dialog = await fill(page.locator("main [data-key=c]"), { Name: "queue", Project: "shop", "Only post": "web" });
  const [response] = await Promise.all([page.waitForResponse((response) => response.request().postDataJSON()?.mutation?.requestId), dialog.locator(".buttons button").last().click()]);
  const queue = { ...cluster, bearer: (await response.json()).bearer };
  await shows("only load:web");
  await until(({ counts }) => call(queue, "POST", `${SHOP}/vm-groups/web:load`, { load: 140 }).then(() => counts.healthy === 3));
  await go(WEB);
  await page.getByRole("table", { name: "Why 3" }).waitFor();
  await decisive("Load now");
  assert.match(await run(page, ""), /^3 VMs/);
});

test("a number is set and ended, and the group is paused and resumed", async () => {
  const dialog = await fill(button(page, "Set number"), { Number: "9" });
  await refused(dialog, /8/);
  await type(dialog, { Number: "4" });
  await submit(dialog);
  await decisive("Set number");
  await complete(4);
  await act(button(page, "Set number"), { Number: "" });
  await shows("between 2 and 8");
  await act(button(page, "Pause"));
  await shows(/VMs, paused/);
  await act(button(page, "Resume"));
  await button(page, "Pause").waitFor();
});

test("Change keeps the template, and a change by another user", async () => {
  const { spec, templateVersion } = await read();
  const dialog = await fill(button(page, "Change"), { "Most VMs": "20" });
  await api("PATCH", `${SHOP}/vm-groups/web`, { spec: { ...spec, min: 1 } });
  await submit(dialog);
  await shows("between 1 and 20");
  await actByCommand(button(page, "Change"), { "VMs at times": "", Target: "40", Published: "8080:80" });
  const now = await read();
  assert.deepEqual([now.templateVersion, now.spec.schedule, now.spec.target], [templateVersion, undefined, "load=40"]);
  await link(page, "Template").click();
  await fact(page, "Published ports").getByText("8080").waitFor();
});

test("a member is protected, names its group, and warns before a stop", async () => {
  await actByCommand(button(page, "Set number"), { Number: "1" });
  await complete(1);
  const { name } = (await members()).find(({ membership }) => membership.state === "healthy");
  await go(`${WEB}/vms`);
  await act(button(row(page, "VMs", name), "Protect"));
  await act(button(row(page, "VMs", "healthy, protected"), "Unprotect"));
  assert.match(await run(page, ""), new RegExp(name));
  await link(row(page, "VMs"), name).press("Enter");
  await fact(page, "Health").getByText("healthy", { exact: true }).waitFor();
  const dialog = await fill(button(page, "Stop"));
  await shows("The group web will replace it.");
  await button(dialog, "Cancel").click();
  await link(page, "web").click();
  await heading(page, "web");
});

test("a new template changes only what its dialog lists", async () => {
  const { spec } = await read();
  const dialog = await fill(button(page, "New template"));
  await button(dialog, "Replace the VMs").click();
  await shows("Nothing differs");
  await type(dialog, { Memory: "256" });
  assert.equal(await dialog.getByRole("list", { name: "What changes" }).innerText(), "Memory 128 MiB → 256 MiB");
  await submit(dialog);
  assert.deepEqual((await complete(1)).spec, { ...spec, template: { ...spec.template, memoryMib: 256 } });
});

test("a template that was rolled back is tried again, then dismissed", async () => {
  await act(button(page, "New template"), { Image: "broken", "cloud-init": "#cloud-config\n# simulate-unhealthy\n" });
  const { rollback } = await until(({ rollback }) => rollback);
  await go("/groups");
  await shows("web was rolled back");
  await accessible(page);
  await link(page, "Show the first one").click();
  await heading(page, rollback.keptVm);
  await page.goBack();
  const dialog = await fill(button(page, "Try again"));
  await shows("Image debian → broken");
  await submit(dialog);
  await until((group) => group.rollback && group.rollback.at !== rollback.at);
  await go(WEB);
  await act(button(page, "Dismiss"));
  await page.getByText("web was rolled back").waitFor({ state: "detached" });
});

test("the list is filtered, its command prints its rows, and the search finds a group", async () => {
  await api("POST", `${SHOP}/vm-groups`, { name: "nowhere", spec: { min: 2, max: 2, template: { vcpus: 1, memoryMib: 64, image: "debian", placement: { hostLabels: { rack: "none" } } } } });
  await go("/groups");
  await button(page, "short of VMs 1").click();
  await shows("nowhere is short of VMs");
  await becomes(() => row(page, "Groups").getByRole("link").allInnerTexts(), ["nowhere"]);
  assert.deepEqual(JSON.parse(await run(page, "-o json")).map(({ name }) => name), ["nowhere"]);
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: /A name/ }).fill("twin");
  await page.getByRole("option", { name: /VM group in shop/ }).click();
  await heading(page, "twin");
});

test("the filter group: lists a group's VMs, as its command does", async () => {
  await go("/vms");
  await row(page, "VMs", "web-").first().waitFor();
  await page.getByLabel("Filter VMs").fill("group:tw");
  await page.getByRole("option", { name: /^group:twin/ }).click();
  await row(page, "VMs", "web-").first().waitFor({ state: "detached" });
  const names = JSON.parse(await run(page, "-o json")).map(({ name }) => name);
  assert.ok(names.length >= 2 && names.every((name) => name.startsWith("twin-")), String(names));
  assert.deepEqual((await row(page, "VMs").locator(".pick + td").allInnerTexts()).sort(), names.sort());
  await page.getByLabel("Filter VMs").fill("!group:twin");
  await row(page, "VMs", "web-").first().waitFor();
  assert.equal(await row(page, "VMs", "twin-").count(), 0);
});

test("the chart has the past and the expected VMs", async () => {
  await go("/groups/shop/twin");
  const load = (day) => 60 + 240 * wave(day);
  await seed(cluster, `group-${(await read("twin")).id}`, 8, (day) => [load(day), load(day), Math.ceil(load(day) / 50)]);
  await button(page, "7 days").click();
  await shows(/Up to [678] VMs expected/);
  assert.deepEqual(await page.locator(".outlook .line-name").allInnerTexts(), ["VMs that were healthy", "needed for the load", "expected"]);
});

test("axe finds nothing in a group's pages and dialogs", async () => {
  for (const path of ["/groups", "/groups/shop/twin?period=604800", WEB, `${WEB}/vms`, `${WEB}/template`, `${WEB}/history`]) {
    await go(path);
    await page.locator("main :is(tbody td, .facts, .events)").first().waitFor();
    for (const colorScheme of ["dark", "light"]) await page.emulateMedia({ colorScheme }).then(() => accessible(page));
  }
  for (const name of ["Set number", "New template", "Change", "Delete"]) {
    await fill(button(page, name));
    await accessible(page);
    await page.keyboard.press("Escape");
  }
});

test("a viewer of the project sees the group without its actions", async () => {
  const { bearer } = await api("POST", "/v1/credentials", { name: "vera", role: "viewer", project: "shop" });
  const { code } = await call({ ...cluster, bearer }, "POST", "/v1/session:code", {});
  const own = await browser.visit(`${WEB}/vms#code=${code}`, { signedIn: false });
  await row(own, "VMs", "web-").first().waitFor();
  assert.equal(await button(own, /^(Protect|Change|Delete)$/).or(link(own, "Capacity")).count(), 0);
  await own.context().close();
});

test("a deleted group leaves single VMs, which can get a schedule", async () => {
  const { name } = (await members()).find(({ membership }) => membership.state === "healthy");
  await act(button(page, "Delete"), { Keep: true, Type: "web" });
  await heading(page, "Groups");
  await go(`/vms/shop/${name}`);
  const schedule = async (fields) => {
    await button(page, `Actions for ${name}`).click();
    await page.getByRole("menuitem", { name: "Schedule" }).click();
    await type(page.getByRole("dialog"), fields);
    return page.getByRole("dialog");
  };
  const dialog = await schedule({ "Runs at": "often", "Time zone": "Europe/Berlin" });
  await refused(dialog, /./);
  await type(dialog, { "Runs at": "mon-fri 7-20" });
  await submit(dialog);
  await fact(page, "Schedule").getByText("mon-fri 7-20 (Europe/Berlin)").waitFor();
  await submit(await schedule({ "Runs at": "" }));
  await fact(page, "Schedule").waitFor({ state: "detached" });
});

test("the checkbox for spot machines reaches the template, by the form and by its command", async () => {
  await api("POST", "/v1/data-key", {});
  await api("POST", "/v1/providers", { name: "burst", kind: "simulator", credentials: btoa("any"), regions: ["north"], vcpusMax: 64, priceMaxMicrosPerHour: "8000000" });
  await api("PATCH", SHOP, { offers: { providers: [{ provider: "burst", priceMaxMicrosPerHour: "3000000", vmPriceMaxMicrosPerHour: "500000" }] } });
  await go("/groups/new?project=shop");
  const form = page.locator("main form");
  await form.waitFor();
  await type(form, { Name: "typed", Image: "debian", "Never spot": "1", "Price an hour": "0.5", "Only a spot": true, "If its host": "stay" });
  await run(form, "");
  await type(form, { Name: "cheap" });
  await button(form, "Create group").click();
  await heading(page, "cheap");
  const { spec } = await read("cheap");
  assert.deepEqual([spec.template.rent.spot, spec.notSpot, spec.template.failover], [true, 1, "stay"]);
  assert.deepEqual(spec, (await read("typed")).spec);
  for (const [name, change] of [["cheap", act], ["typed", actByCommand]]) {
    await api("PATCH", `${SHOP}/vm-groups/${name}`, { spec: { ...spec, notSpot: 0 } });
    for (const spot of [false, true]) {
      await go(`/groups/shop/${name}`);
      await change(button(page, "New template"), { "Only a spot": spot });
      assert.equal(Boolean((await read(name)).spec.template.rent.spot), spot, name);
    }
  }
});
