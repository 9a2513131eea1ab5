// Finds the parts of a page, fills in dialogs, and runs the commands that they show.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { program } from "../dev/cluster.mjs";
import { audit } from "./axe.mjs";
import { WAIT_MS } from "./eventually.mjs";

export const button = (place, name) => place.getByRole("button", { name, exact: true });
export const link = (place, name) => place.getByRole("link", { name, exact: true });
export const heading = (page, name) => page.getByRole("heading", { name, level: 1, exact: true }).waitFor();
export const row = (page, table, text = "") => page.getByRole("table", { name: table, exact: true }).locator("tr[data-row]").filter({ hasText: text });
export const fact = (page, name) => page.locator(".facts > div").filter({ has: page.getByText(name, { exact: true }) }).locator("dd");
export const accessible = async (page) => assert.deepEqual(await audit(page), [], page.url());

/** Opens a page with another credential than the browser's own. */
export async function visitAs(browser, bearer, path, options) {
  const page = await browser.visit(path, { signedIn: false, ...options });
  await page.getByLabel("Credential").fill(bearer);
  await button(page, "Sign in").click();
  await button(page, "Sign out").waitFor();
  return page;
}

/** Fills in fields by the beginnings of their labels. */
export async function type(form, fields) {
  await form.waitFor();
  await form.locator("details").evaluateAll((groups) => groups.forEach((group) => (group.open = true)));
  for (const [label, value] of Object.entries(fields)) {
    const field = form.getByLabel(new RegExp(`^${label}`)).first();
    if (typeof value === "boolean") await field.setChecked(value);
    else await ((await field.evaluate(({ tagName }) => tagName === "SELECT")) ? field.selectOption(value) : field.fill(value));
  }
}

/** Presses Enter on a control once it is enabled. A table would ignore a click on a row that has just moved. */
export const activate = (control) => control.and(control.page().locator(":not(:disabled, [aria-disabled=true])")).press("Enter");

/** Stops `Date.now()` until the next load, so that nothing in the page expires, however slow the machine is. Timers still run. */
export const stopClock = (page) =>
  page.evaluate(() => {
    const now = Date.now();
    Date.now = () => now;
  });

/** Opens a dialog by its button, and fills it in. */
export async function fill(opens, fields = {}) {
  await activate(opens);
  const dialog = opens.page().getByRole("dialog");
  await dialog.waitFor();
  await type(dialog, fields);
  return dialog;
}

/** Runs a command line through a shell, and returns its output. */
export async function runLine(accessFile, line, cwd) {
  const script = `novacron() { ${program} "$@"; }; ${line}`;
  return (await promisify(execFile)("bash", ["-c", script], { cwd, env: { ...process.env, NOVACRON_ACCESS: accessFile }, timeout: WAIT_MS })).stdout;
}

/** Runs the command that a page or dialog shows, and returns its output. */
export async function run(place, options) {
  const command = place.locator(".command code").first();
  return runLine(command.page().accessFile, `${await command.textContent()} ${options}`);
}

/** Submits a dialog, after the CLI has parsed its command. */
export async function submit(dialog) {
  await run(dialog, "--help");
  await dialog.locator(".buttons button").last().click();
  await dialog.waitFor({ state: "detached" }).catch(async () => assert.fail(await dialog.innerText()));
}
export const act = async (opens, fields) => submit(await fill(opens, fields));

/** Runs a dialog's command instead of submitting it. A terminal would ask about its losses. */
export async function actByCommand(opens, fields) {
  const dialog = await fill(opens, fields);
  await run(dialog, "--accept-loss all");
  await button(dialog, "Cancel").click();
}

export async function refused(dialog, message) {
  await dialog.locator(".buttons button").last().click();
  await dialog.locator(".field .wrong").getByText(message).first().waitFor();
}
