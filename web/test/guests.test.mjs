// A guest's console and screen in the VM's page.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, afterEach, before, test } from "node:test";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { becomes, eventually } from "./eventually.mjs";
import { mockRelay, reportReached, screen } from "./guests.mjs";

let cluster;
let browser;

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "1", "--seed-vms", "2");
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

/** Opens a tab of a VM's page, connected to a mock guest. */
async function visit(part, guest) {
  const page = await browser.visit("/", { permissions: ["clipboard-read", "clipboard-write"] });
  const asked = await mockRelay(page, guest);
  await page.goto(`${browser.address}/vms/default/seed-00001/${part}`);
  return { page, asked, frame: page.frameLocator("iframe.guest") };
}

const focused = (frame) => frame.locator(":focus").evaluate((element) => element.tagName);

test("a console is typed at, copied from and left, and follows the guest to another host", async () => {
  const sockets = [];
  let typed = "";
  const { page, asked, frame } = await visit("console", (socket) => {
    sockets.push(socket);
    reportReached(socket);
    socket.onMessage((message) => {
      typed += message;
      socket.send(Buffer.from(`[${String(message).replace("\x03", "^C")}]`));
    });
  });
  await frame.getByText("Connected").waitFor();
  // Earlier output is shown.
  await frame.getByText(/GUEST-UP/).first().waitFor();
  await frame.locator(".shown").click();
  await page.keyboard.type("id");
  await page.keyboard.press("Control+c");
  await frame.getByText("[^C]").first().waitFor();
  assert.equal(typed, "id\x03");

  await page.evaluate(() => navigator.clipboard.writeText("whoami"));
  await frame.getByRole("button", { name: "Paste" }).click();
  await frame.getByText("[whoami]").first().waitFor();
  await frame.locator(".xterm-rows span", { hasText: "[whoami]" }).dblclick({ force: true, position: { x: 120, y: 6 } });
  await page.keyboard.press("Control+Shift+c");
  await eventually("the copied word", () => page.evaluate(() => navigator.clipboard.readText()), (text) => text.includes("whoami"));

  assert.equal(await focused(frame), "TEXTAREA");
  await page.keyboard.press("Control+]");
  assert.equal(await focused(frame), "BUTTON");

  await sockets[0].close({ code: 1012, reason: "the VM has moved to another host; connect again" });
  await becomes(() => sockets.length, 2);
  await frame.getByText("Connected").waitFor();
  assert.equal(asked.tickets, 2);
});

test("a console takes the keys as soon as it is connected, and shows its last line", async () => {
  let typed = "";
  const { page, frame } = await visit("console", (socket) => {
    reportReached(socket);
    socket.onMessage((message) => (typed += message));
  });
  await frame.getByText("Connected").waitFor();
  await frame.locator("textarea:focus").waitFor();
  await page.keyboard.type("gh");
  await page.getByRole("heading", { name: "seed-00001", level: 1 }).waitFor();
  await becomes(() => typed, "gh");
  for (const height of [700, 800, 911, 1080]) {
    await page.setViewportSize({ width: 1280, height });
    await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
    const left = () => frame.locator(".shown").evaluate((shown) => shown.getBoundingClientRect().bottom - shown.querySelector(".xterm-screen").getBoundingClientRect().bottom);
    await eventually(`space below the last line at a height of ${height}`, left, (pixels) => pixels >= 0);
  }
  // Each line of the log begins at the left.
  const lines = await frame.locator(".xterm-rows > div").allInnerTexts();
  assert.deepEqual(lines.filter((line) => /^[\s\u00a0]+\S/.test(line)), []);
});

test("a second console is read-only, and shows why", async () => {
  const { frame } = await visit("console", (socket) => socket.close({ code: 1011, reason: "another client is attached to the console" }));
  await frame.getByText("another client is attached to the console. You see what the guest writes.").waitFor();
  await frame.getByRole("button", { name: "Connect" }).waitFor();
});

test("a screen is seen, gets Ctrl Alt Del, and is saved", async () => {
  const keys = [];
  const { page, frame } = await visit("screen", (socket) => screen(socket, keys));
  await frame.getByText("Connected").waitFor();
  await frame.locator("canvas").waitFor();
  await frame.getByRole("button", { name: "Ctrl Alt Del" }).click();
  const [saved] = await Promise.all([page.waitForEvent("download"), frame.getByRole("button", { name: "Save picture" }).click()]);
  assert.equal(saved.suggestedFilename(), "seed-00001.png");
  assert.deepEqual([...(await readFile(await saved.path())).subarray(1, 4)], [...Buffer.from("PNG")]);
  await becomes(() => keys, [0xffe3, 0xffe9, 0xffff]);
  await frame.locator("canvas").click();
  await page.keyboard.press("Control+]");
  assert.equal(await focused(frame), "BUTTON");
});
