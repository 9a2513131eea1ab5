// Every input of every kind survives its form: Save changes only what was edited, and the form's command does the same.
import assert from "node:assert/strict";
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { callApi } from "../dev/cluster.mjs";
import { kinds } from "../dev/kinds.mjs";
import { call, untilEnded, untilIdle } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { eventually } from "./eventually.mjs";
import { NEED_OTHER_SERVERS, NOT_OFFERED, NOT_STORED, examples } from "./examples.mjs";
import { startProvider } from "./provider.mjs";
import { startSink } from "./sink.mjs";
import { activate, button, runLine } from "./steps.mjs";

const directory = await mkdtemp(join(tmpdir(), "novacron-inputs-"));
const issuers = [await startProvider("http://127.0.0.1", "RS256"), await startProvider("http://127.0.0.1", "RS256")];
const sink = await startSink();
// The edits take limits away, and the commands have no terminal to ask on.
process.env.NOVACRON_ACCEPT_LOSSES = "all";
const EXAMPLES = examples({ stores: directory, issuer: issuers[1].url, sink: sink.address });

let cluster;
let peer;
let browser;

const api = async (...request) => untilEnded(cluster, await call(cluster, ...request));
const novacron = (line) => runLine(cluster.file, `novacron ${line}`, directory);

before(async () => {
  [cluster, peer] = await Promise.all([start("--nodes", "1", "--hosts", "2"), start("--nodes", "1", "--hosts", "1")]);
  browser = await open(cluster);
  await mkdir(join(directory, "own"));
  await symlink("own", join(directory, "link"));

  // A kernel is recognised by the magic number of its header.
  const kernel = Buffer.alloc(4096);
  kernel.write("HdrS", 0x202);
  await writeFile(join(directory, "kernel"), kernel);
  await novacron("image create kernel --kernel kernel");

  await api("POST", "/v1/data-key", {});
  for (const name of ["os", "other"]) await api("POST", "/v1/images", { name });
  for (const name of ["one", "two"]) await api("POST", "/v1/stores", { name, url: join(directory, name), secret: { password: "hunter2" }, noClusterBackups: true });
  for (const host of ["host-0001", "host-0002"]) await api("POST", `/v1/hosts/${host}:label`, { set: { rack: "a", country: "DE", soc2: "2999-01-01" } });
  await api("POST", "/v1/locations/berlin", { ms: { "host-0001": 1, "host-0002": 1 } });
  await api("POST", "/v1/projects/default/networks", { name: "lab" });
  await api("PUT", "/v1/address-pools/public", { first: "198.51.100.10", last: "198.51.100.20" });
  await api("POST", "/v1/projects/default/vms", { name: "other", spec: { image: "os", vcpus: 1, memoryMib: 64, nics: [{ network: "lab" }] } });
  await api("POST", "/v1/projects/default/firewalls", { name: "zone", spec: { ports: ["443"] } });
  await api("POST", "/v1/issuers", { name: "idp", url: issuers[0].url, clientId: "novacron" });

  await api("POST", "/v1/providers", { name: "cloud", kind: "simulator", credentials: "YW55", regions: ["north"], vcpusMax: 8, priceMaxMicrosPerHour: 1e6 });
  await api("POST", "/v1/providers/cloud:mapImage", { region: "north", image: "os", called: "os" });
  await novacron("project update default --rent cloud=1/h,1/h");
  await novacron(`provider create muc --kind novacron --credentials ${peer.file} --vcpus-max 8 --price-max 1.00/h`);
  await novacron("project create green --rent muc=1/h,1/h");
});
afterEach(() => browser?.closePages());
after(async () => {
  for (const issuer of issuers) issuer.end();
  sink.end();
  await peer?.end();
  await (browser ?? cluster)?.end();
  await rm(directory, { recursive: true, force: true });
});

const valueAt = (object, path) => path.split(".").reduce((outer, step) => outer?.[step], object);

const withValue = (values, path, value) => JSON.parse(JSON.stringify({ ...values, [path]: value ?? undefined }));

function setAt(object, path, value) {
  const steps = path.split(".");
  const last = steps.pop();
  steps.reduce((outer, step) => (outer[step] ??= {}), object)[last] = value;
}

/** Returns the arguments of `call` for one of a kind's calls, with these inputs at the paths that `place` names. */
function request({ kind, values }, which, place) {
  const { method, path, key, hasMask } = kinds[kind][which];
  const body = Object.fromEntries(Object.entries(key).flatMap(([field, attribute]) => (attribute in values ? [[field, values[attribute]]] : [])));
  const filled = path.replace(/\{(\w+)\}/g, (_, field) => {
    const value = body[field];
    delete body[field];
    return encodeURIComponent(value);
  });
  if (method === "GET" || method === "DELETE") return [method, `${filled}?${new URLSearchParams(body)}`];

  const inputs = kinds[kind].inputs.filter((input) => values[input.path] !== undefined && place?.(input));
  for (const input of inputs) setAt(body, place(input), values[input.path]);
  return [method, filled, hasMask ? { ...body, updateMask: inputs.map(place).join() } : body];
}

/** Reads the values of all inputs, secrets included. */
async function read(example) {
  const object = await call(cluster, ...request(example, "get"));
  return JSON.parse(JSON.stringify(Object.fromEntries(kinds[example.kind].inputs.map(({ path, read }) => [path, read && valueAt(object, read)]))));
}

async function create(example) {
  const { kind, values, calls = [] } = example;
  // A store keeps its name for a moment after its deletion.
  const attempt = () => api(...request(example, "create", (input) => input.create)).then(() => "", ({ message }) => message);
  assert.equal(await eventually("the name to be free", attempt, (refusal) => !refusal.includes("NAME_TAKEN")), "");

  const later = (input) => !input.create && input.update;
  if (kinds[kind].inputs.some((input) => later(input) && input.path in values)) await api(...request(example, "update", later));
  for (const more of calls) await api(...more);
  await untilIdle(cluster);

  const stored = await read(example);
  for (const { path, read } of kinds[kind].inputs) {
    // The whole cluster is stored as no project.
    if (read && ![undefined, "-"].includes(values[path])) assert.deepEqual(stored[path] ?? false, values[path], `the example's ${path} is stored`);
  }
  return stored;
}

async function remove(example) {
  for (const more of example.cleanUp ?? []) await api(...more);
  await untilIdle(cluster);
  await api(...request(example, "delete"));

  // A setting always exists.
  const [, path] = request(example, "get");
  const status = async () => (await callApi(cluster, { path })).resume().statusCode;
  if (example.kind !== "setting") await eventually(`${path} to be deleted`, status, (code) => code === 404);
}

async function openDialog(page, [path, row, label]) {
  await page.goto(browser.address + path);
  const main = page.locator("main");
  await activate(button(row ? main.locator("tr[data-row]").filter({ hasText: row }) : main, label).first());

  const dialog = page.getByRole("dialog");
  await dialog.locator("form").waitFor();
  await dialog.locator("details").evaluateAll((groups) => groups.forEach((group) => (group.open = true)));
  return dialog;
}

async function type(dialog, name, typed) {
  const field = dialog.locator(`[name="${name}"]`);
  if (typeof typed === "boolean") await field.setChecked(typed);
  else if (await field.evaluate(({ tagName }) => tagName === "SELECT")) await field.selectOption(typed);
  else await field.fill(typed);
}

/** Submits a dialog, and returns its complaints. */
async function save(dialog) {
  await dialog.locator(".buttons button").last().click();
  const read = () => dialog.page().evaluate(() => (document.querySelector("dialog") ? [...document.querySelectorAll("dialog .wrong, dialog :invalid:not(form)")].map((part) => part.name || part.textContent.trim()) : null));
  return (await eventually("the dialog to close or to complain", read, (complaints) => !complaints || complaints.length)) ?? [];
}

async function checkUnchanged(page, example, stored) {
  const sent = [];
  const note = (request) => request.method() !== "GET" && sent.push(request.url());
  page.on("request", note);
  const dialog = await openDialog(page, example.dialog);

  const names = await dialog.locator("[name]").evaluateAll((fields) => fields.map(({ name }) => name));
  const fixed = kinds[example.kind].inputs.filter(({ path, update }) => !update && names.includes(path));
  assert.deepEqual(fixed, [], "inputs that cannot change are not offered");
  assert.equal(await dialog.getByText("Other settings").count(), 0, "each input has a text in src/text/inputs.ts");

  assert.deepEqual(await save(dialog), example.dialog[2] === "New template" ? ["Nothing differs from the current template."] : []);
  page.off("request", note);
  assert.deepEqual(sent, []);
  assert.deepEqual(await read(example), stored);
}

/** Makes the edits one by one. Returns the command of each, with the value that it must set. */
async function checkEdits(page, example, stored) {
  const steps = [];
  for (const [path, typed, value = typed, commandValue] of example.edits) {
    const dialog = await openDialog(page, example.dialog);
    for (const [name, text] of Object.entries(typeof typed === "object" ? typed : { [path]: typed })) await type(dialog, name, text);
    const command = await dialog.locator(".command code").textContent();
    assert.deepEqual(await save(dialog), [], path);

    const isReadable = kinds[example.kind].inputs.find((input) => input.path === path).read;
    stored = withValue(stored, path, isReadable ? value : null);
    assert.deepEqual(await read(example), stored, `only ${path} has changed`);
    steps.push({ command, typed, path, value: commandValue ?? stored[path] });
  }
  return steps;
}

async function checkCommands(example, stored, steps) {
  for (const { command, typed, path, value } of steps) {
    // A command has placeholders for secrets.
    for (const name of ["FILE", "URL_FILE"]) await writeFile(join(directory, name), String(typed));
    // `novacron api` sends its request as it is.
    const accepting = command.replace("--json '{", `--json '{"mutation":{"acceptLosses":["all"]},`);
    await runLine(cluster.file, accepting.replace(/ TEXT\b/, ` ${typed}`), directory);

    stored = withValue(stored, path, value);
    assert.deepEqual(await read(example), stored, command);
  }
}

test("each input has an example, and an edit if it can change", () => {
  const missing = [];
  for (const [kind, { inputs, update }] of Object.entries(kinds)) {
    const own = EXAMPLES.filter((example) => example.kind === kind);
    const excused = [...(NEED_OTHER_SERVERS[kind] ?? []), ...(NOT_STORED[kind] ?? [])];
    // Objects that cannot change have no form that could harm them.
    for (const input of inputs.filter(({ path }) => update && !excused.includes(path))) {
      if (!own.some(({ values }) => values[input.path] !== undefined)) missing.push(`a value for ${kind} ${input.path}`);

      const isEdited = own.some(({ edits = [] }) => edits.some(([path]) => path === input.path));
      if (input.update && !isEdited && !NOT_OFFERED[kind]?.includes(input.path)) missing.push(`an edit of ${kind} ${input.path}`);
    }
  }
  assert.deepEqual(missing, []);
});

for (const example of EXAMPLES.filter(({ dialog }) => dialog)) {
  const name = kinds[example.kind].key.map((attribute) => example.values[attribute]).filter(Boolean).join("/");
  test(`${example.kind} ${name}: ${example.dialog[2]} changes only what was edited, and so does its command`, async () => {
    const stored = await create(example);
    const page = await browser.visit("/settings/nodes");
    await checkUnchanged(page, example, stored);
    const steps = await checkEdits(page, example, stored);

    await remove(example);
    await checkCommands(example, await create(example), steps);
    await remove(example);
  });
}
