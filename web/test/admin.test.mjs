// Rare actions of admins: single sign-on, moves of disks, devices, foreign VMs, stray backups, the CA and a shutdown.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { readApi } from "../dev/proto.mjs";
import { call, until, untilEnded, untilIdle } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { becomes } from "./eventually.mjs";
import { CLIENT, startProvider } from "./provider.mjs";
import { accessible, act, actByCommand, button, fill, refused, row, submit, type } from "./steps.mjs";

const PROJECT = "/v1/projects/default";
const { calls, messages } = await readApi();

let cluster;
let browser;
let provider;

const api = (...request) => call(cluster, ...request);
const visit = (path, prepare) => browser.visit(path, { bypassCSP: true, prepare });

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "2");
  browser = await open(cluster);
  provider = await startProvider(browser.address, "RS256");
  await api("POST", "/v1/data-key", {});
  await api("POST", "/v1/images", { name: "os" });
  await untilEnded(cluster, await api("POST", `${PROJECT}/vms`, { name: "db", spec: { image: "os", vcpus: 1, memoryMib: 64, rootDiskMib: 64 } }));
});
afterEach(() => browser?.closePages());
after(async () => {
  provider?.end();
  await (browser ?? cluster)?.end();
});

/** Answers a call that simulated hosts cannot serve. Returns its requests, without dry runs, as the .proto files read them. */
async function intercept(page, name) {
  const { request, options } = calls[name];
  const pattern = new RegExp(`^${options["google.api.http"].post.replace(/\{(\w+)\}/g, "(?<$1>[^/]+)")}$`);
  const fields = messages[request].fields.map(({ name }) => name.replace(/_(\w)/g, (_, letter) => letter.toUpperCase()));

  const requests = [];
  await page.route(({ pathname }) => pattern.test(pathname), (route) => {
    const body = route.request().postDataJSON();
    const { mutation, ...sent } = { ...pattern.exec(new URL(route.request().url()).pathname).groups, ...body };
    const unknown = Object.keys(body).filter((field) => !fields.includes(field));
    if (!mutation?.validateOnly) requests.push(sent);
    return route.fulfill(unknown.length ? { status: 400, json: { message: `${name} lacks ${unknown}` } } : { json: {} });
  });
  return requests;
}

const respond = (context, pattern, json) => context.route(pattern, (route) => route.fulfill({ json }));

test("an identity provider gets members, and is deleted", async () => {
  const page = await visit("/access/sign-on");
  await act(button(page, "Add identity provider"), { Name: "company", "Issuer URL": provider.url, "Client ID": CLIENT.id, "Client secret": CLIENT.secret });
  await row(page, "Identity providers", "company").waitFor();

  const dialog = await fill(button(page, "Add member"), { Role: "admin" });
  await refused(dialog, "Needs either a group or a user");
  await type(dialog, { Group: "ops", Project: "default" });
  await accessible(page);
  await submit(dialog);
  await actByCommand(button(page, "Add member"), { "Identity provider": "company", User: "u-1", "Only these actions": "power console", "Only VMs": "team=shop" });
  await row(page, "Members", /u-1.*only power, console.*team=shop/).waitFor();

  await refused(await fill(button(page, "Add member"), { "Identity provider": "company", Group: "ops", Project: "default" }), "Has a role there already");
  await button(page, "Cancel").click();
  await row(page, "Members", /group ops.*admin.*default/).waitFor();
  await accessible(page);

  await act(button(row(page, "Members", "group ops"), "Remove"));
  await row(page, "Members", "group ops").waitFor({ state: "detached" });
  await act(button(row(page, "Identity providers", "company"), "Delete"), { Type: "company" });
  await page.getByText("No members.").waitFor();
});

test("a VM's disks move to a pool and back, and are encrypted", async () => {
  const page = await visit("/vms/default/db/hardware");
  await act(button(row(page, "Hardware", "Root disk"), "Move"), { To: "shared" });
  await row(page, "Hardware", /Root disk.*in pool shared/).waitFor();
  await untilIdle(cluster);

  await actByCommand(button(row(page, "Hardware", "Root disk"), "Move"), { To: "", Encrypt: true });
  await until(cluster, `${PROJECT}/vms/db`, ({ spec }) => !spec.pool && spec.encrypt);
});

test("a volume is moved, renamed, deleted, undeleted and purged", async () => {
  await api("POST", `${PROJECT}/volumes`, { name: "data", sizeMib: 16 });
  const mutation = { acceptLosses: ["encryption"] };
  await untilEnded(cluster, await api("POST", `${PROJECT}/volumes/data:attach`, { vm: "db", mutation }));
  const page = await visit("/volumes");
  const choose = async (verb, fields) => {
    await button(page, "Actions for data").click();
    await act(page.getByRole("menuitem", { name: verb, exact: true }), fields);
    await untilIdle(cluster);
  };

  await choose("Move", { To: "shared" });
  await row(page, "Volumes", /attached.*shared/).waitFor();
  await choose("Rename", { "New name": "logs" });
  await act(button(row(page, "Volumes", "logs"), "Detach"));
  await row(page, "Volumes", "available").waitFor();

  await act(button(row(page, "Volumes", "logs"), "Delete"), { Type: "logs" });
  await act(button(row(page, "Deleted volumes", "logs"), "Undelete"), { Name: "back" });
  await act(button(row(page, "Volumes", "back"), "Delete"), { Type: "back" });
  await act(button(row(page, "Deleted volumes", "back"), "Purge"), { Type: "back" });
  await page.getByRole("heading", { name: "Deleted volumes" }).waitFor({ state: "detached" });
});

test("an image in use is retired", async () => {
  const page = await visit("/images");
  await act(button(row(page, "Images", "os"), "Retire"), { Type: "os" });
  await row(page, "Images", "os retired").waitFor();
});

test("a foreign VM is adopted after its losses, and a used device is marked as erased", async () => {
  const page = await visit("/hosts/host-0001", async (context) => {
    await context.route("**/v1/hosts?*", async (route) => {
      const body = await (await route.fetch()).json();
      await route.fulfill({ json: { ...body, hosts: body.hosts.map((host) => ({ ...host, foreign: 1 })) } });
    });
    await respond(context, "**/host-0001/foreign", { vms: [{ name: "legacy", uuid: "1234", running: true }] });
    await respond(context, "**/host-0001/foreign/1234", { name: "legacy", spec: { vcpus: 2, memoryMib: 2048 }, disks: ["/a"], lost: ["its sound card"] });
    await respond(context, "**/host-0001/devices", { devices: [{ address: "01:00.0", bus: "pci", kind: "l40s", usedBy: "shop" }] });
  });

  const adoptions = await intercept(page, "AdoptVm");
  const dialog = await fill(button(page, "Adopt"), { Name: "old" });
  await dialog.getByText("Its sound card").waitFor();
  assert.ok(await button(dialog, "Adopt").isDisabled());
  await type(dialog, { Type: "legacy" });
  await accessible(page);
  await submit(dialog);
  assert.deepEqual(adoptions, [{ host: "host-0001", domain: "1234", name: "old", project: "default", acceptLosses: true }]);

  const marks = await intercept(page, "MarkDeviceCleaned");
  await act(button(page, "Mark as erased"), { Type: "01:00.0" });
  assert.deepEqual(marks, [{ host: "host-0001", address: "01:00.0" }]);
});

test("a rented host is returned, and another is kept", async () => {
  const rentedHosts = [{ id: "1", name: "burst", status: "ready" }, { id: "2", name: "spare", status: "returning" }];
  const page = await visit("/hosts", (context) => respond(context, /\/v1\/rented-hosts(\?|$)/, { rentedHosts }));

  const returns = await intercept(page, "ReturnHost");
  await act(button(row(page, "Rented hosts", "burst"), "Return"));
  assert.deepEqual(returns, [{ host: "1" }]);

  const keeps = await intercept(page, "KeepHost");
  await act(button(row(page, "Rented hosts", "spare"), "Keep"));
  assert.deepEqual(keeps, [{ host: "2", until: "" }]);
});

test("an image is uploaded to a provider, mapped, and unmapped", async () => {
  await api("POST", "/v1/images", { name: "web" });
  await api("POST", "/v1/providers", { name: "cloud", kind: "simulator", credentials: "YW55", regions: ["north"], vcpusMax: 8, priceMaxMicrosPerHour: 1e6 });
  await until(cluster, "/v1/providers/cloud", ({ zones }) => zones);
  const page = await visit("/providers/cloud", (context) => respond(context, "**/v1/images?*", { images: [{ id: "42", name: "web", files: [{ part: "raw" }] }] }));

  const uploads = await intercept(page, "UploadImage");
  await act(button(page, "Upload an image"), { Image: "web" });
  await becomes(() => uploads, [{ provider: "cloud", image: "42", region: "north" }]);
  await page.getByText("Upload web to cloud: done").waitFor();

  await act(button(page, "Map an image"), { Image: "web", "Its name": "one" });
  await refused(await fill(button(page, "Map an image"), { Image: "web", "Its name": "two" }), "Has a name for this image already");
  await button(page, "Cancel").click();
  await act(button(row(page, "Images", "one"), "Remove"));
  await page.getByText("No image has a name there yet.").waitFor();
});

test("a store's missing backups are given up, and its foreign ones assigned", async () => {
  const stores = [{ name: "nas", url: "/mnt/nas", missingBackups: "2", foreignBackups: { shop: "3" } }];
  const page = await visit("/backups/stores", (context) => respond(context, "**/v1/stores?*", { stores }));
  const losses = await intercept(page, "AcceptStoreLoss");
  const assignments = await intercept(page, "AssignStoreBackups");

  await page.getByText("2 backups of nas are missing.").waitFor();
  await act(button(page, "Accept the loss"), { Type: "nas" });
  await act(button(page, "Assign to shop"), { Type: "shop" });
  assert.deepEqual([losses, assignments], [[{ store: "nas" }], [{ store: "nas", toProject: "shop" }]]);
});

test("the cluster is shut down, and started again", async () => {
  const page = await visit("/settings/nodes");
  await act(button(page, "Shut down the cluster"), { Type: "shut down" });
  await until(cluster, `${PROJECT}/vms/db`, ({ phase }) => phase === "stopped");

  await page.goto(`${browser.address}/settings/nodes`);
  await act(button(page, "Start the cluster"));
  await until(cluster, `${PROJECT}/vms/db`, ({ phase }) => phase === "running");
  await button(page, "Shut down the cluster").waitFor();
});

test("the CA is replaced, and the old one is dropped on request", async () => {
  const page = await visit("/settings/secrets");
  await act(button(page, "Replace the CA"), { Type: "replace" });
  const { operation } = await until(cluster, "/v1/authority", ({ step }) => step === "wait");

  // This test's own client would be locked out.
  const resumed = await intercept(page, "ResumeOperation");
  await act(button(page, "Drop the old CA"), { Type: "replace" });
  assert.deepEqual(resumed, [{ operation }]);
});
