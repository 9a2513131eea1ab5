// Takes the README's pictures from the sample cluster, into docs/pictures. It needs Chromium and pngquant.
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";
import { start } from "./cluster.mjs";

/** The path of each picture's page, and text that shows that it is complete. */
const PICTURES = { cost: ["/cost", "Most expensive VMs"], group: ["/groups/shop/web", "VMs expected"] };

const cluster = await start("--sample");
try {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium" });
  const page = await browser.newPage({ viewport: { width: 1200, height: 830 }, locale: "en-US", timezoneId: "UTC", reducedMotion: "reduce" });
  await page.goto(cluster.link);
  await page.waitForSelector("main h1");
  for (const [name, [path, words]] of Object.entries(PICTURES)) {
    await page.goto(new URL(path, cluster.link).href);
    await page.getByText(words).waitFor();
    await page.waitForTimeout(1000);
    const file = fileURLToPath(new URL(`../../docs/pictures/${name}.png`, import.meta.url));
    execFileSync("pngquant", ["--force", "--strip", "--output", file, "64", "-"], { input: await page.screenshot() });
  }
  await browser.close();
} finally {
  await cluster.end();
}
