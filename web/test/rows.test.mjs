// Tables change while they are used. Every action must apply to the row that the user saw.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { call, untilIdle } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { becomes } from "./eventually.mjs";

let cluster;
let browser;
const spec = { vcpus: 1, memoryMib: 64, image: "tiny" };
const create = (name) => call(cluster, "POST", "/v1/projects/default/vms", { name, spec });

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "3");
  browser = await open(cluster);
  await call(cluster, "POST", "/v1/images", { name: "tiny" });
  for (const number of [10, 11, 12, 13]) for (const group of ["select", "focus", "click"]) await create(`${group}-${number}`);
  await untilIdle(cluster);
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

/** Lists a group's VMs, and can insert one above them. With `unseen`, the user has no time to notice it. */
async function visit(group, { unseen } = {}) {
  const page = await browser.visit(`/vms?q=${group}-`);
  await page.locator("main").getByRole("link", { name: `${group}-13` }).waitFor();
  await page.clock.install();
  const insert = async (number) => {
    await create(`${group}-${number}`);
    await page.locator("main").getByRole("link", { name: `${group}-${number}` }).waitFor();
    if (!unseen) await page.clock.fastForward(1000);
  };
  return { page, insert };
}

const chosen = (page) => page.locator("tr.chosen a").filter({ hasText: /-\d\d$/ }).allInnerTexts();

test("Shift selects from the row that was ticked, after a VM has come before it", async () => {
  const { page, insert } = await visit("select");
  await page.getByLabel("Select select-10").click();
  await insert("00");
  await page.getByLabel("Select select-12").click({ modifiers: ["Shift"] });
  assert.deepEqual((await chosen(page)).filter((name) => name.startsWith("select")), ["select-10", "select-11", "select-12"]);
});

test("the focus stays with its row, after a VM has come before it", async () => {
  const { page, insert } = await visit("focus");
  await page.getByLabel("Select focus-12").focus();
  await insert("00");
  await page.keyboard.press("Space");
  assert.equal(await page.getByLabel("Select focus-12").isChecked(), true);
  await page.locator("main").getByRole("link", { name: "focus-11" }).focus();
  await insert("01");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "focus-11", level: 1 }).waitFor();
});

test("a click does nothing when another row has come under the mouse", async () => {
  const { page, insert } = await visit("click", { unseen: true });
  await page.getByLabel("Select click-11").hover();
  await page.mouse.down();
  await insert("00");
  await page.mouse.up();
  assert.equal(await page.locator("tr.chosen").count(), 0);
  // The press begins after the row has appeared, but faster than a user could react.
  const pressed = page.evaluate(
    () =>
      new Promise((done) => {
        const box = document.querySelector("[aria-label='Select click-11']");
        new MutationObserver((_, observer) => {
          observer.disconnect();
          for (const kind of ["pointerdown", "click"]) box.dispatchEvent(new MouseEvent(kind, { bubbles: true, cancelable: true, detail: 1 }));
          done(box.getAttribute("aria-label"));
        }).observe(box, { attributes: true, attributeFilter: ["aria-label"] });
      }),
  );
  await insert("01");
  assert.equal(await pressed, "Select click-10");
  assert.equal(await page.locator("tr.chosen").count(), 0);
});

test("after a dialog the focus returns to what opened it, also if its row has moved", async () => {
  for (const name of ["m", "n"]) await call(cluster, "POST", "/v1/projects/default/volumes", { name, sizeMib: 10 });
  const page = await browser.visit("/volumes");
  const change = (name) => page.getByRole("row", { name }).getByRole("button", { name: "Change" });
  await change(/^n /).click();
  await page.getByRole("dialog", { name: "Change the volume n" }).waitFor();
  await call(cluster, "POST", "/v1/projects/default/volumes", { name: "a", sizeMib: 10 });
  await page.locator("tr", { hasText: /^a/ }).waitFor({ state: "attached" });
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await becomes(() => change(/^n /).evaluate((button) => button === document.activeElement), true);

  await page.goto(`${browser.address}/vms/default/select-10`);
  const stop = page.getByRole("button", { name: "Stop" });
  for (const close of [() => page.keyboard.press("Escape"), () => page.getByRole("button", { name: "Cancel" }).click()]) {
    await stop.focus();
    await page.keyboard.press("Enter");
    await page.getByRole("dialog").waitFor();
    await close();
    await becomes(() => stop.evaluate((button) => button === document.activeElement), true);
  }
  await page.keyboard.press("Control+k");
  await page.getByRole("dialog").waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await becomes(() => stop.evaluate((button) => button === document.activeElement), true);
});
