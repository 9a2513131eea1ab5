// Retrying, resuming, cancelling and abandoning operations that make no progress.
import { after, afterEach, before, test } from "node:test";
import { call } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";

/** Each entry has a state, the button to click, the dialog's button if there is one, and the resulting state. */
const DECISIONS = [
  { from: "stuck", click: "Retry", to: "queued" },
  { from: "stuck", click: "Resume step", to: "queued" },
  { from: "stuck", click: "Abandon", sends: "Abandon", to: "rolled back" },
  { from: "queued", click: "Cancel", sends: "Cancel operation", to: "rolled back" },
];
const DEADLINE = "/v1/settings/operation-deadline-ms";

let cluster;
let browser;

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "1");
  browser = await open(cluster);
  await call(cluster, "POST", "/v1/images", { name: "tiny" });
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

/** Creates an unplaceable VM. With `isStuck`, its operation is stuck after a second. */
async function startOperation(name, isStuck) {
  const spec = { vcpus: 1, memoryMib: 64, image: "tiny", placement: { hostLabels: { rack: "none" } } };
  if (isStuck) await call(cluster, "PUT", DEADLINE, { value: "1000" });
  const { operation } = await call(cluster, "POST", "/v1/projects/default/vms", { name, spec });
  if (isStuck) await call(cluster, "PUT", DEADLINE, {});
  return operation;
}

for (const [index, { from, click, sends, to }] of DECISIONS.entries()) {
  test(`${from}: ${click}`, async () => {
    const page = await browser.visit(`/operations/${await startOperation(`vm-${index}`, from === "stuck")}`);
    const state = page.locator(".about");
    await state.getByText(from).waitFor();
    await page.getByRole("button", { name: click, exact: true }).click();
    // Rows may move, so the dialog must name its operation.
    if (sends) await page.getByRole("dialog", { name: `${click} “Create vm-${index}”?` }).getByRole("button", { name: sends, exact: true }).click();
    await state.getByText(to).waitFor();
  });
}

test("the overview offers to retry all that are stuck for the same reason", async () => {
  const operation = await startOperation("last", true);
  const page = await browser.visit("/");
  await page.getByRole("button", { name: "Retry" }).first().click();
  await page.getByRole("status").filter({ hasText: "The operation continues." }).waitFor();
  await page.goto(`${browser.address}/operations/${operation}`);
  await page.locator(".about").getByText("queued").waitFor();
});
