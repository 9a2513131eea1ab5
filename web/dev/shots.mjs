// Takes screenshots of each page: light, dark and narrow.
// Usage: node dev/shots.mjs ADDRESS DIRECTORY [PATH…], with the address that dev/server.mjs or `novacron dashboard` prints
import { mkdir } from "node:fs/promises";
import { chromium } from "playwright-core";

const [address, directory, ...paths] = process.argv.slice(2);
const LOOKS = { light: ["light", 1280, 800], dark: ["dark", 1280, 800], narrow: ["light", 390, 844] };

await mkdir(directory, { recursive: true });
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox"] });
const page = await browser.newPage();
page.on("pageerror", (error) => process.stderr.write(`${page.url()}: ${error.stack}\n`));
page.on("console", (message) => message.type() === "error" && process.stderr.write(`${page.url()}: ${message.text()}\n`));
await page.goto(address);
await page.waitForSelector("main h1");
for (const path of paths.length ? paths : ["/"]) {
  await page.goto(new URL(path, address).href);
  await page.waitForSelector("main h1");
  await page.waitForTimeout(900);
  const name = path.replace(/[^a-z0-9-]+/gi, "_").replace(/^_|_$/g, "") || "overview";
  for (const [look, [colorScheme, width, height]] of Object.entries(LOOKS)) {
    if (process.env.LOOK && !process.env.LOOK.split(",").includes(look)) continue;
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height });
    await page.screenshot({ path: `${directory}/${name}-${look}.png` });
  }
}
await browser.close();
