// After a restore from a backup, an admin unlocks the secrets and confirms that the old cluster is gone.
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { promisify } from "node:util";
import { program } from "../dev/cluster.mjs";
import { call } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { startNodes } from "./nodes.mjs";

let browser;
let recoveryKey;

before(async () => {
  const directory = await mkdtemp(join(tmpdir(), "novacron-backup-"));
  const file = join(directory, "backup");
  const old = await start("--nodes", "1", "--hosts", "1");
  ({ recoveryKey } = await call(old, "POST", "/v1/data-key", {}));
  const account = { name: "burst", kind: "simulator", credentials: btoa("any"), regions: ["north"], vcpusMax: 8, priceMaxMicrosPerHour: "1000000" };
  await call(old, "POST", "/v1/providers", account);
  await promisify(execFile)(program, ["cluster", "backup", "--out", file], { env: { ...process.env, NOVACRON_ACCESS: old.file } });
  await old.end();
  browser = await open(await startNodes(["n1"], "--restore", file));
  await rm(directory, { recursive: true });
});
afterEach(() => browser?.closePages());
after(() => browser.end());

test("secrets are unlocked with the recovery key, and with no other", async () => {
  const page = await browser.visit("/settings/secrets");
  await page.getByRole("button", { name: "Unlock secrets" }).click();
  const dialog = page.getByRole("dialog");
  const send = dialog.getByRole("button", { name: "Unlock secrets" });
  await dialog.getByLabel("Recovery key").fill("wrong");
  await send.click();
  await dialog.getByText("is not a recovery key").waitFor();
  await dialog.getByLabel("Recovery key").fill(recoveryKey);
  await send.click();
  await page.getByText("ready", { exact: true }).waitFor();
});

test("a recovery key whose response is lost is reported as lost", async () => {
  const page = await browser.visit("/settings/secrets");
  let lost = 0;
  await page.route("**/v1/data-key", async (route) => {
    if (!route.request().postDataJSON()?.mutation.requestId || lost++) return route.continue();
    await route.fetch();
    await route.abort();
  });
  await page.getByRole("button", { name: "Replace key" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("button", { name: "Replace key" }).click();
  await dialog.getByText("its recovery key is lost").waitFor();
});

test("an account is used again once an admin confirms that no other cluster does", async () => {
  const page = await browser.visit("/providers/burst");
  await page.locator(".about").getByText("on hold").waitFor();
  await page.getByRole("button", { name: "Release the hold" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox").fill("burst");
  await dialog.getByRole("button", { name: "Release the hold" }).click();
  await page.locator(".about").getByText("on hold").waitFor({ state: "detached" });
});

test("a host that is gone for good is confirmed to be off, and removed", async () => {
  const page = await browser.visit("/hosts/host-0001");
  const dialog = page.getByRole("dialog");
  for (const name of ["Confirm it is off", "Remove"]) {
    await page.getByRole("button", { name }).click();
    await dialog.getByRole("textbox").fill("host-0001");
    await dialog.getByRole("button", { name }).click();
    await dialog.waitFor({ state: "detached" });
  }
  await page.getByRole("heading", { name: "Hosts", level: 1 }).waitFor();
});
