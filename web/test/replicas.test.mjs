// A VM gets a replica, loses its host, and restarts with the user's consent. The tests run in order, on one page.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { dirname } from "node:path";
import { after, before, test } from "node:test";
import { promisify } from "node:util";
import { program } from "../dev/cluster.mjs";
import { call, until } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { accessible, act, actByCommand, button, fact, fill, link, refused, row, run, submit, type } from "./steps.mjs";

const VMS = "/v1/projects/default/vms";

let [cluster, browser, page] = [];
const api = (...request) => call(cluster, ...request);
const shows = (words) => page.getByText(words).first().waitFor();
const replica = (holds) => until(cluster, `${VMS}/db/replica`, holds);

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "2");
  await api("POST", "/v1/images", { name: "debian" });
  browser = await open(cluster);
  page = await browser.visit("/backups/policies", { bypassCSP: true });
});
after(() => (browser ?? cluster)?.end());

test("a replica policy stays one when the form or its command changes it", async () => {
  const dialog = await fill(button(page, "Create replica policy"), { Name: "mirror", Every: "5s" });
  await refused(dialog, /./);
  await accessible(page);
  await type(dialog, { Every: "5m" });
  await submit(dialog);
  await actByCommand(button(row(page, "Policies", /replicaevery 5m/), "Change"), { Every: "10m" });
  await act(button(row(page, "Policies", /replicaevery 10m/), "Change"), { Every: "1d" });
  const [policy] = (await api("GET", "/v1/backup-policies")).backupPolicies;
  assert.deepEqual([policy.replica, policy.everySeconds, policy.effectiveMaxAgeSeconds], [true, 86_400, 172_800]);
});

test("the list and the VM's page have the replica's host and age, and update it", async () => {
  await api("POST", VMS, { name: "db", spec: { vcpus: 1, memoryMib: 64, image: "debian", failover: "restart" } });
  const { host, updatedRevision } = await replica(({ state }) => state === "ok");
  await link(page, "Replicas").click();
  await row(page, "Replicas", host).waitFor();
  assert.deepEqual(JSON.parse(await run(page, "-o json")).map(({ vm }) => vm), ["db"]);
  await accessible(page);
  await link(row(page, "Replicas"), "db").press("Enter");
  await fact(page, "Age").getByText(/^\d+ (s|min)/).waitFor();
  await button(page, "Update now").click();
  await shows("Update the replica of db: done");
  assert.notEqual((await api("GET", `${VMS}/db/replica`)).updatedRevision, updatedRevision);
});

test("a replica that is too old needs consent, and the page then says what was lost", async () => {
  const { host: lost } = await api("GET", `${VMS}/db`);
  // No policy allows less than a minute.
  const { host, ageSeconds: age } = await replica(({ ageSeconds }) => ageSeconds > 60);
  await promisify(execFile)(program, ["dev", "kill", lost, "--directory", dirname(cluster.file)]);
  // The host may still run for a moment. An update in that time would make the replica new.
  await replica(({ ageSeconds }) => ageSeconds > Number(age) + 3);
  await api("PUT", "/v1/backup-policies/mirror", { policy: { replica: true, everySeconds: 60, maxAgeSeconds: 60 } });
  await replica(({ state, message }) => state === "waiting" && /allows/.test(message));
  const dialog = await fill(button(page, "Restart from replica"), { Type: "db" });
  await dialog.getByText(new RegExp(`It starts on ${host}, without up to \\d min`)).waitFor();
  await accessible(page);
  await submit(dialog);
  await fact(page, "Last failover").getByText(/at most \d min.* of writes lost/).waitFor();
  await fact(page, "Newer disks").getByText(lost).waitFor();
  await until(cluster, `${VMS}/db`, (vm) => vm.phase === "running" && vm.host === host);
  await accessible(page);
});
