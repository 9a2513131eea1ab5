// What all forms share: the dry run before a change, used names, sizes without a unit, and secrets that pages do not read.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { call, until, untilEnded } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { eventually } from "./eventually.mjs";
import { accessible, act, button, fill, heading, refused, run, runLine, submit, type } from "./steps.mjs";

const PROJECT = "/v1/projects/default";
const USER_DATA = "#cloud-config\npassword: hunter2\n";
const SPEC = { image: "os", vcpus: 1, memoryMib: 64 };

let cluster;
let browser;

const api = (...request) => call(cluster, ...request);
const createVm = async (name, spec) => untilEnded(cluster, await api("POST", `${PROJECT}/vms`, { name, spec: { ...SPEC, ...spec } }));
const specOf = async (name) => (await api("GET", `${PROJECT}/vms/${name}`)).spec;
const send = (dialog) => dialog.locator(".buttons button").last().click();

async function choose(page, name, verb, fields) {
  await button(page, `Actions for ${name}`).click();
  return fill(page.getByRole("menuitem", { name: verb, exact: true }), fields);
}

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "2");
  browser = await open(cluster);
  await api("POST", "/v1/images", { name: "os" });
  await api("POST", `${PROJECT}/networks`, { name: "lab" });
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

test("a change names its losses first, and is sent only if they are accepted", async () => {
  await createVm("mail", { nics: [{ network: "lab" }] });
  const page = await browser.visit("/vms/default/mail", { reviews: true, bypassCSP: true });
  const dialog = await fill(button(page, "Change"), { Networks: "nat" });
  const question = page.getByRole("alertdialog");

  await send(dialog);
  await question.getByText(/mail loses its address/).waitFor();
  await accessible(page);
  await button(question, "Go back").click();
  await question.waitFor({ state: "detached" });
  assert.equal((await specOf("mail")).nics[0].network, "lab");
  assert.equal(await dialog.getByLabel("Networks").inputValue(), "nat");

  await send(dialog);
  await button(question, "Continue anyway").click();
  await dialog.waitFor({ state: "detached" });
  assert.equal((await specOf("mail")).nics[0].network, "nat");
});

test("a deletion names its losses first, and a change of many VMs asks once", async () => {
  await api("POST", `${PROJECT}/firewalls`, { name: "guard", spec: { to: { app: "db" }, ports: ["5432"] } });
  for (const name of ["db-1", "db-2"]) await createVm(name, { nics: [{ network: "lab" }], labels: { app: "db" } });
  const page = await browser.visit("/networks/firewalls", { reviews: true });
  const question = page.getByRole("alertdialog");

  await send(await fill(button(page, "Delete"), { Type: "guard" }));
  await question.getByText("VM db-1 loses its last firewall").waitFor();
  await page.keyboard.press("Escape");
  await question.waitFor({ state: "detached" });
  await api("GET", `${PROJECT}/firewalls/guard`);

  await page.goto(`${browser.address}/vms?q=db-`);
  for (const name of ["db-1", "db-2"]) await page.getByLabel(`Select ${name}`).click();
  await send(await choose(page, "db-1", "Labels", { Remove: "app" }));
  for (const name of ["db-1", "db-2"]) await question.getByText(`VM ${name} loses its last firewall`).waitFor();
  await button(question, "Continue anyway").click();
  await page.getByRole("status").getByText("Labels of 2 VMs: done").waitFor();
});

test("an abandoned edit returns only for its own object, and says so", async () => {
  await api("POST", "/v1/projects", { name: "other" });
  for (const project of ["default", "other"]) await api("POST", `/v1/projects/${project}/volumes`, { name: "same", sizeMib: 100 });
  const page = await browser.visit("/volumes");
  const change = (project, fields) => fill(button(page.getByRole("row").filter({ hasText: project }), "Change"), fields);

  await change("other", { Size: "9G" });
  await page.reload();
  assert.equal(await (await change("default", {})).getByLabel("Size").inputValue(), "100M");

  await page.reload();
  const dialog = await change("other", {});
  await dialog.getByText("edits that you made earlier").waitFor();
  assert.equal(await dialog.getByLabel("Size").inputValue(), "9G");
});

test("a warning is shown before the change", async () => {
  await createVm("managed", { labels: { "managed-by": "terraform" } });
  const page = await browser.visit("/vms/default/managed", { reviews: true });
  await send(await fill(button(page, "Change"), { CPUs: "2" }));
  const question = page.getByRole("alertdialog");
  await question.getByRole("list", { name: "Warnings" }).getByText(/Terraform/).waitFor();
  assert.equal((await specOf("managed")).vcpus, 1);
  await button(question, "Continue").click();
  await until(cluster, `${PROJECT}/vms/managed`, ({ spec }) => spec.vcpus === 2);
});

/** Each entry has the page, the button, the first input, what differs in the second, and the object that must stay. */
const USED_NAMES = [
  ["/alerts", "New rule", { Name: "own", Labels: "app=db" }, { Labels: "app=web" }, "/v1/alert-rules/own"],
  ["/alerts", "Silence", { Name: "calm", Reason: "one", About: "web" }, { Reason: "two" }, "/v1/silences/calm"],
  ["/policies", "New policy", { Name: "slow", Labels: "app=db" }, { Labels: "" }, "/v1/migration-policies/slow"],
  ["/backups/policies", "Create policy", { Name: "hourly", Labels: "app=none" }, { Every: "2h" }, "/v1/backup-policies/hourly"],
  ["/backups/policies", "Create replica policy", { Name: "mirror", Labels: "app=none" }, { Every: "2h" }, "/v1/backup-policies/mirror"],
  ["/networks/addresses", "Create pool", { Name: "office", First: "192.0.2.1", Last: "192.0.2.9" }, { Last: "192.0.2.20" }, "/v1/address-pools/office"],
  ["/settings/places", "New territory", { Name: "alps", Countries: "AT" }, { Countries: "CH" }, "/v1/territories/alps"],
  ["/settings/places", "New location", { Name: "office", Latitude: "50,8" }, { Latitude: "48,11" }, "/v1/locations/office"],
];

for (const [path, opens, first, other, object] of USED_NAMES) {
  test(`${opens} refuses a used name, and its command is accepted`, async () => {
    const page = await browser.visit(path);
    const opener = button(page.locator("main"), opens).first();
    const dialog = await fill(opener, first);
    const command = await dialog.locator(".command code").textContent();
    await submit(dialog);
    const created = await api("GET", object);

    await refused(await fill(opener, { ...first, ...other }), "Is taken");
    assert.deepEqual(await api("GET", object), created);

    await api("DELETE", object);
    await runLine(cluster.file, command);
    const comparable = (row) => ({ ...row, etag: undefined, until: undefined });
    assert.deepEqual(comparable(await api("GET", object)), comparable(created), command);
  });
}

test("a rule can watch every signal of the CLI", async () => {
  const page = await browser.visit("/alerts");
  const dialog = await fill(button(page, "New rule"));
  const offered = await dialog.getByLabel("Signal").locator("option").allInnerTexts();
  const [, listed] = /The signal to watch: ([a-z,\s-]+?)\n\n/.exec(await runLine(cluster.file, "novacron alert-rule set --help"));
  assert.deepEqual(offered, listed.split(/,\s+|\s+or\s+/).sort());
});

/** Each entry has a field, what is typed, and what the form says about it. */
const READINGS = [
  ["Root disk", "32", "= 32 MiB. That is very small. For 32 GiB, type 32G."],
  ["Root disk", "32768", "= 32 GiB"],
  ["Root disk", "32M", ""],
  ["Memory", "16", "= 16 MiB. That is very small. For 16 GiB, type 16G."],
  ["Memory", "512", "= 512 MiB"],
  ["More disks", "1T 100", "= 1 TiB, 100 MiB. That is very small. For 100 GiB, type 100G."],
  ["Labels", "owner=Sales, EMEA", ""],
  ["Labels", "app=db, tier=gold", "A comma is part of the value. Put each pair on a line of its own."],
];

test("a size without a unit is shown back, and a doubtful input is pointed out", async () => {
  const page = await browser.visit("/vms/new");
  const form = page.locator("main form");
  for (const [label, typed, expected] of READINGS) {
    await type(form, { [label]: typed });
    const note = form.locator(".field").filter({ has: page.getByLabel(new RegExp(`^${label}`)) }).locator("[id$=-reading]");
    await eventually(`the note on ${typed}`, async () => (await note.allInnerTexts()).join(), (shown) => shown === expected);
  }
});

test("the command of a new VM has its TPM and a label with a comma", async () => {
  const page = await browser.visit("/vms/new");
  const form = page.locator("main form");
  await type(form, { Name: "typed", "Operating system": "windows", TPM: false, Labels: "owner=Sales, EMEA", Memory: "64M" });
  await run(form, "");
  const { tpm, labels } = await specOf("typed");
  assert.deepEqual({ tpm, labels }, { tpm: undefined, labels: { owner: "Sales, EMEA" } });
});

test("a dialog deletes no snapshot that has taken the name of the chosen one", async () => {
  const snapshots = `${PROJECT}/vms/retaken/snapshots`;
  const take = async () => untilEnded(cluster, await api("POST", snapshots, { name: "pre" }));
  await createVm("retaken");
  await take();

  const page = await browser.visit("/vms/default/retaken/disks");
  const dialog = await fill(button(page.getByRole("row").filter({ hasText: "pre" }), "Delete"), {});
  await api("POST", `${PROJECT}/vms/retaken:rename`, { newName: "former" });
  await createVm("retaken");
  await take();

  await send(dialog);
  await dialog.getByText("has changed since you chose it").waitFor();
  assert.equal((await api("GET", snapshots)).snapshots.length, 1);
});

test("pages read no secrets, and a clone or a recreated VM still gets them", async () => {
  await createVm("secret", { userData: USER_DATA });
  await untilEnded(cluster, await api("POST", `${PROJECT}/vms/secret/snapshots`, { name: "one" }));
  await api("POST", `${PROJECT}/vm-groups`, { name: "secrets", spec: { max: 1, template: { ...SPEC, userData: USER_DATA } } });

  const { bearer } = await api("POST", "/v1/credentials", { name: "reader", role: "admin", project: "-" });
  const page = await browser.visit("/", { signedIn: false });
  await page.getByLabel("Credential").fill(bearer);
  await button(page, "Sign in").click();
  await button(page, "Sign out").waitFor();
  for (const path of ["/vms", "/events", "/groups", "/groups/default/secrets/template", "/vms/default/secret/disks", "/vms/default/secret/history", "/vms/default/secret"]) {
    await page.goto(browser.address + path);
    await page.settled();
  }
  await act(button(page, "Change"), { CPUs: "2" });

  const reads = async () => ((await api("GET", "/v1/audit?by=reader")).records ?? []).filter((record) => JSON.stringify(record).includes("user data"));
  assert.deepEqual(await reads(), []);
  assert.equal((await specOf("secret")).userData, USER_DATA);

  await submit(await choose(page, "secret", "Clone", { "New name": "copy" }));
  await page.getByRole("status").getByText("Clone secret to copy: done").waitFor();
  assert.equal((await specOf("copy")).userData, USER_DATA);
  await eventually("the clone's read in the audit log", reads, (records) => records.length);

  await untilEnded(cluster, await api("DELETE", `${PROJECT}/vms/copy?now=true`));
  await page.goto(`${browser.address}/events?name=copy`);
  await send(await fill(button(page, "Create again")));
  await heading(page, "copy");
  assert.equal((await specOf("copy")).userData, USER_DATA);
});
