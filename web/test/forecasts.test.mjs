// Forecasts of a VM and a host, and the page Capacity. The tests run in order, on one page.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { call, untilEnded } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { seed, wave } from "./series.mjs";
import { accessible, act, button, fill, heading, link, refused, row, run } from "./steps.mjs";

const MIB = 2 ** 20;
const VM = "/vms/default/web";

let cluster;
let browser;
let page;
let host;
let vm;
const api = (...request) => call(cluster, ...request);
const go = (path) => page.goto(browser.address + path);
const shows = (words) => page.getByText(words).first().waitFor();

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "2");
  await api("POST", "/v1/images", { name: "debian" });
  host = await api("GET", "/v1/hosts/host-0001");
  const { operation } = await api("POST", "/v1/projects/default/vms", { name: "web", spec: { vcpus: 8, memoryMib: host.memoryMib * 0.75, image: "debian" } });
  await untilEnded(cluster, { operation });
  vm = await api("GET", "/v1/projects/default/vms/web");
  browser = await open(cluster);
  page = await browser.visit("/", { bypassCSP: true });
});
after(() => (browser ?? cluster)?.end());

/** Usage with a daily wave, and one peak six hours ago. */
const usage = (day, age) => [Math.abs(age - 0.25) < 0.01 ? 7 : 1 + 3 * wave(day) + 0.1 * Math.sin(997 * day), vm.spec.memoryMib * MIB, 0, 0, MIB * wave(day), MIB];

test("with too short a past, the pages say when there will be a forecast", async () => {
  await seed(cluster, `vm-${vm.id}`, 1, usage);
  await go(VM);
  await button(page, "Forecast").click();
  await shows(/There will be a forecast on \w+day\. It takes three days/);
  await link(page, "Capacity").click();
  await heading(page, /There will be a forecast on \w+day/);
  await row(page, "How long it lasts", "Memory").waitFor();
});

test("a VM's forecast has its horizons, and yesterday's miss", async () => {
  await seed(cluster, `vm-${vm.id}`, 8, usage);
  await go(`${VM}?period=forecast`);
  await shows(/Yesterday’s forecast held \d+% of the time\. Its worst miss was 7 CPUs/);
  assert.equal(await row(page, "What to expect").count(), 3);
  await shows(/Its quiet hour is [234]:00/);
  await page.getByRole("img", { name: /^CPUs, measured/ }).hover({ position: { x: 100, y: 50 } });
  await shows(/^measured [\d.]+ CPU/);
  assert.equal(JSON.parse(await run(page, "-o json")).resources.length, 3);
  await button(page, "Memory").click();
  await shows("may not be enough");
  await button(page, "Network").click();
  await row(page, "What to expect", "MiB/s").first().waitFor();
  await button(page, "30 days").click();
  await page.getByRole("slider").waitFor();
  await button(page, "30 days").and(page.locator(":focus")).waitFor();
});

test("a host has a forecast", async () => {
  await seed(cluster, `host-${host.id}`, 8, usage);
  await go("/hosts/host-0001?period=forecast");
  await shows(/CPUs will be enough/);
  await run(page, "");
});

test("Capacity names the resource that is full first, as its command does", async () => {
  await seed(cluster, "cluster", 28, (day, age) => [8, vm.spec.memoryMib * MIB * (1 - age / 30 + 0.02 * Math.sin(2 * day)), 0]);
  await go("/capacity");
  const [memory] = JSON.parse(await run(page, "-o json")).resources;
  await heading(page, `Memory lasts for about ${memory.fullInDays} days.`);
  await shows(/With it: Memory lasts for about/);
  await button(page, "CPUs").click();
  await page.getByRole("img", { name: /^CPUs, measured/ }).waitFor();
});

test("a trial with fewer hosts and more VMs is part of the URL", async () => {
  const dialog = await fill(button(page, "Try…"), { "More hosts": "99999" });
  await refused(dialog, /10,?000/);
  await accessible(page);
  await button(dialog, "Cancel").click();
  await act(button(page, "Try…"), { "More hosts": "-1", "More VMs": "3", "CPUs of each": "1", "Memory of each": String(host.memoryMib / 2) });
  await page.reload();
  await heading(page, "Memory is fully allocated.");
  await shows("A trial, with 1 host less, with 3 VMs more");
  await shows(`${JSON.parse(await run(page, "-o json")).unplaceableVms} VMs would find no host.`);
  await link(page, "End the trial").click();
  await heading(page, /^Memory lasts/);
});

test("axe finds nothing in forecasts", async () => {
  for (const path of [`${VM}?period=forecast`, "/hosts/host-0001?period=forecast", "/capacity", "/capacity?addVms=9"]) {
    await go(path);
    await page.locator(".outlook").waitFor();
    for (const colorScheme of ["dark", "light"]) await page.emulateMedia({ colorScheme }).then(() => accessible(page));
  }
});

test("the navigation fits a laptop, with Pools and Policies as tabs", async () => {
  const nav = page.getByRole("navigation", { name: "Pages" });
  assert.equal(await nav.evaluate(({ scrollHeight, clientHeight }) => scrollHeight - clientHeight), 0);
  for (const [entry, tab] of [["Storage", "Pools"], ["Settings", "Policies"]]) {
    await link(nav, entry).click();
    await link(page, tab).click();
    await heading(page, tab);
    assert.equal(await nav.locator("[aria-current]").innerText(), entry);
    await accessible(page);
  }
});
