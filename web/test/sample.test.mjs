// The dashboard of `novacron dev --sample`, as a newcomer finds it.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { start } from "../dev/cluster.mjs";
import { open } from "./browser.mjs";
import { heading, row } from "./steps.mjs";

/** Text that each page must have. */
const PAGES = {
  "/": "6 of 6 hosts ready",
  "/vms": "checkout-1",
  "/vms/new": "SSH keys",
  "/vms/shop/orders-db": "running",
  "/vms/shop/orders-db/hardware": "NIC 1",
  "/vms/usage": "CPUs",
  "/vms/deleted": "old-wiki",
  "/groups": "complete",
  "/hosts": "6 in total",
  "/operations": "Snapshot",
  "/alerts": "firing",
  "/events": "old-wiki",
  "/cost": "Most expensive VMs",
  "/cost/advice": "thumbnails",
  "/cost/savings": "preview",
  "/cost/budgets": "shop",
  "/cost/prices": "a kWh",
  "/capacity": /^Memory lasts for about/,
  "/backups": "no recent backup",
  "/backups/replicas": "orders-db",
  "/backups/policies": "daily",
  "/recovery": "To add a site",
  "/networks": "10.20.0.0/24",
  "/networks/shop/shop": "checkout-1",
  "/networks/firewalls": "postgres",
  "/networks/addresses": "203.0.113.10",
  "/images": "debian-13",
  "/volumes": "uploads",
  "/pools": "shared",
  "/policies": "New policy",
  "/providers": "cloud",
  "/projects": "shop",
  "/access": "grafana",
  "/access/sign-on": "No identity providers.",
  "/audit": "admin",
  "/settings": "voters-max",
};

let cluster;
let browser;

before(async () => {
  cluster = await start("--sample");
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

test("the printed link signs in any browser", async () => {
  for (const _ of [1, 2]) {
    const page = await browser.visit(cluster.link, { signedIn: false });
    await page.getByText("Sample: usage and prices are made up").waitFor();
  }
});

test("each page of the navigation is among the tested pages", async () => {
  const page = await browser.visit("/");
  const paths = await page.locator(".spots li > a").evaluateAll((links) => links.map(({ pathname }) => pathname));
  assert.ok(paths.length);
  assert.deepEqual(paths.filter((path) => !(path in PAGES)), []);
});

for (const width of [1280, 390]) {
  test(`at ${width} pixels, each page has content and fits`, async () => {
    const page = await browser.visit("/", { viewport: { width, height: 800 } });
    for (const [path, words] of Object.entries(PAGES)) {
      await page.goto(browser.address + path);
      await page.locator("main").getByText(words).locator("visible=true").first().waitFor();
      await page.settled();
      const cut = await page.$$eval("main, td", (all) => all.filter((it) => it.scrollWidth > it.clientWidth && (it.matches("main") || (!it.querySelector(".labels") && !it.innerText.includes(" ")))).map((it) => it.innerText));
      assert.deepEqual(cut, [], path);
    }
  });
}

test("the overview agrees with the other pages", async () => {
  const page = await browser.visit("/backups");
  await heading(page, "6 VMs have no recent backup.");
  await page.goto(`${browser.address}/hosts`);
  await row(page, "Zones of providers", "cloud-us-1a").waitFor();
  await page.goto(browser.address);
  await page.getByRole("heading", { name: "6 VMs have no recent backup", level: 2 }).waitFor();
  await page.getByRole("heading", { name: /of the budget is committed: shop$/, level: 2 }).waitFor();
});
