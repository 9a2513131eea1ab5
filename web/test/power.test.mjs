// A host sleeps and wakes. Its programs switch nothing: the test kills and starts its node. The tests run in order.
import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { call, until } from "./api.mjs";
import { open } from "./browser.mjs";
import { startConfigured } from "./nodes.mjs";
import { accessible, act, button, fill, heading, row, run } from "./steps.mjs";

const NODES = ["n1", "n2"];

let [cluster, browser, page, directory, learner] = [];
const go = (path) => page.goto(browser.address + path);
const shows = (words) => page.getByText(words).first().waitFor();

before(async () => {
  directory = await mkdtemp(join(tmpdir(), "novacron-power-"));
  const section = (node) => `[[power]]\nhost = "host-${node}"\noff = ["/bin/true"]\nwake = ["/usr/bin/test", "-e", "${directory}/works"]\n`;
  cluster = await startConfigured(NODES, NODES.map(section).join(""));
  await call(cluster, "PUT", "/v1/settings/voters-max", { value: "1" });
  const learnerOf = ({ nodes }) => nodes.find(({ role }) => role === "learner")?.name;
  learner = learnerOf(await until(cluster, "/v1/cluster", learnerOf));
  await until(cluster, `/v1/hosts/host-${learner}`, ({ sleepRefusal }) => !sleepRefusal);
  browser = await open(cluster);
  page = await browser.visit(`/hosts/host-${NODES.find((node) => node !== learner)}`, { bypassCSP: true });
});
after(async () => {
  await rm(directory, { recursive: true });
  await (browser ?? cluster)?.end();
});

test("the dialog says why a voter's host cannot sleep", async () => {
  const dialog = await fill(button(page, "Sleep"));
  await dialog.getByText(/vote/).waitFor();
  assert.equal(await button(dialog, "Sleep").count(), 0);
});

test("advice lets the host sleep, and Undo wakes it", async () => {
  await writeFile(join(directory, "works"), "");
  await call(cluster, "POST", "/v1/prices/power", { microsPerKwh: "250000" });
  await call(cluster, "POST", "/v1/prices/hosts", { hosts: NODES.map((node) => `host-${node}`), watts: 400 });
  await go("/cost/advice");
  await button(page, "Calculate again").click();
  await act(button(row(page, "Advice", "$73.00"), "Apply"));
  await shows(`Apply the advice for host-${learner}: done`);
  await cluster.kill(learner);
  await act(button(page, "Undo"));
  cluster.begin(learner);
  await shows(`Undo the advice for host-${learner}: done`);
  await until(cluster, `/v1/hosts/host-${learner}`, ({ power, sleepRefusal }) => power === "awake" && !sleepRefusal);
  await go("/cost/savings");
  await row(page, "Savings", `host-${learner}`).waitFor();
});

test("a wake program that fails keeps the host on, until it passes a test", async () => {
  await rm(join(directory, "works"));
  await go(`/hosts/host-${learner}`);
  await act(button(page, "Sleep"));
  await shows(/^Sleep host-n\d: .*wake/);
  await page.locator("main .message").getByText(/wake/).waitFor();
  await writeFile(join(directory, "works"), "");
  await button(page, `Actions for host-${learner}`).click();
  await page.getByRole("menuitem", { name: "Test waking" }).click();
  await shows(`Test waking host-${learner}: done`);
  await page.locator("main .message").waitFor({ state: "detached" });
});

test("a sleeping host and its node are no problem", async () => {
  await act(button(page, "Sleep"));
  await shows(`Sleep host-${learner}: done`);
  await cluster.kill(learner);
  await shows("It is powered off. The cluster wakes it");
  assert.deepEqual(await button(page.locator(".heading"), /^(?!Actions)/).allInnerTexts(), ["Wake", "Labels"]);
  await accessible(page);
  await go("/hosts?q=state:asleep");
  await row(page, "Hosts", "asleep").waitFor();
  assert.deepEqual(JSON.parse(await run(page, "-o json")).map(({ name }) => name), [`host-${learner}`]);
  await until(cluster, "/v1/cluster", ({ nodes }) => Number(nodes.find(({ asleep }) => asleep).silentMs ?? Infinity) > 12_000);
  await go("/settings/nodes");
  await row(page, "Nodes", learner).getByText("asleep").waitFor();
  await go("/");
  await shows("1 of 2 hosts ready, 1 asleep");
  await heading(page, /^All is well/);
});

test("Wake is followed until the host is back", async () => {
  await go(`/hosts/host-${learner}`);
  await button(page, "Wake").click();
  await shows("It is being powered on.");
  cluster.begin(learner);
  await shows(`Wake host-${learner}: done`);
  await button(page, "Cordon").waitFor();
});
