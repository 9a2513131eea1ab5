// The Hardware tab of a VM. Each test has its own VM, and checks that the rest of its spec stays as it is.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { call, until, untilIdle } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { becomes } from "./eventually.mjs";
import { accessible, act, actByCommand, activate, button, fill, link, refused, row, run, runLine, submit, type, visitAs } from "./steps.mjs";

const PROJECT = "/v1/projects/default";
const SPEC = { vcpus: 1, memoryMib: 256, image: "os", rootDiskMib: 1024, hardwareVersion: 2, labels: { owner: "Sales, EMEA" }, userData: "#cloud-config\n" };

let cluster;
let browser;
const api = (...request) => call(cluster, ...request);
const read = (name) => api("GET", `${PROJECT}/vms/${name}`);
const part = (page, name) => row(page, "Hardware").filter({ has: page.getByText(name, { exact: true }) });
const shows = (page, name, words) => part(page, name).filter({ hasText: words }).waitFor();
const changeNics = (name, nics) => api("PATCH", `${PROJECT}/vms/${name}`, { spec: { nics }, updateMask: "spec.nics" });

/** Creates a VM, and opens its tab. `hasOnly` waits until its spec differs from the first one in just these fields. */
async function visitNew(name, spec = {}, options = {}) {
  await api("POST", `${PROJECT}/vms`, { name, spec: { ...SPEC, ...spec } });
  await untilIdle(cluster);
  const first = await read(name);

  const page = await browser.visit(`/vms/default/${name}/hardware`, { bypassCSP: true, ...options });
  const hasOnly = async (changes) => {
    await becomes(async () => (await read(name)).spec, JSON.parse(JSON.stringify({ ...first.spec, ...changes })));
    await untilIdle(cluster);
  };
  return { page, first, hasOnly };
}

/** Opens the menu Add, and returns one of its items. */
async function toAdd(page, name) {
  await activate(button(page, "Add"));
  return page.getByRole("menuitem", { name, exact: true });
}

/** Submits a dialog without running its commands, of which the first would take effect. */
async function send(dialog) {
  await dialog.locator(".buttons button").last().click();
  await dialog.waitFor({ state: "detached" });
}

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "2");
  await api("POST", "/v1/images", { name: "os" });
  for (const name of ["lab", "office"]) await api("POST", `${PROJECT}/networks`, { name });
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(() => (browser ?? cluster)?.end());

test("CPUs, memory and the system change at the next start, and disk limits at once", async () => {
  const { page, hasOnly } = await visitNew("sized");
  await act(button(part(page, "Disk limits"), "Change"), { IOPS: "500" });
  await shows(page, "Disk limits", "500 IOPS");
  const diskLimits = { iops: 500 };
  await hasOnly({ diskLimits });
  assert.ok(!(await read("sized")).restartNeeded);

  const dialog = await fill(button(part(page, "vCPUs"), "Change"), { vCPUs: "2" });
  await dialog.getByText("only a guest that has started with hardware version 3 can grow").waitFor();
  await submit(dialog);
  await page.getByText("Reboot the VM to apply it.").waitFor();

  await actByCommand(button(part(page, "Memory"), "Change"), { Memory: "1G" });
  await act(button(part(page, "System"), "Change"), { Firmware: "uefi" });
  await shows(page, "System", "UEFI");
  await hasOnly({ diskLimits, vcpus: 2, memoryMib: 1024, firmware: "uefi" });
});

test("a guest of version 3 grows without a reboot, and needs one to shrink", async () => {
  const { page, hasOnly } = await visitNew("roomy", { hardwareVersion: 3, memoryMib: 1024 });
  for (const [name, size] of [["vCPUs", "4"], ["Memory", "2G"]]) {
    const dialog = await fill(button(part(page, name), "Change"), { [name]: size });
    await dialog.getByText("This needs no reboot.").waitFor();
    assert.doesNotMatch(await dialog.innerText(), /restart|when you reboot|next start/);
    await submit(dialog);
    await untilIdle(cluster);
  }
  await hasOnly({ vcpus: 4, memoryMib: 2048 });
  assert.ok(!(await read("roomy")).restartNeeded);

  await shows(page, "vCPUs", "4");
  const dialog = await fill(button(part(page, "vCPUs"), "Change"), { vCPUs: "2" });
  await dialog.getByText("a running guest cannot give vCPUs back").waitFor();
  await accessible(page);
});

test("Create VM chooses version 3, and sends the version that it shows", async () => {
  for (const version of [3, 2]) {
    const page = await browser.visit("/vms/new");
    const form = page.locator("main form");
    await type(form, { Name: `typed-${version}` });
    await becomes(() => form.getByLabel("Hardware version").inputValue(), "3");
    await type(form, { "Hardware version": String(version) });
    await activate(form.locator("button.main"));
    await page.waitForURL(/typed-/);
    assert.equal((await read(`typed-${version}`)).spec.hardwareVersion, version);
  }
});

test("each own disk grows by itself, and none shrinks", async () => {
  const { page, hasOnly } = await visitNew("grown", { disks: [{ sizeMib: 1024 }, { sizeMib: 2048 }] });
  await act(button(part(page, "Root disk"), "Grow"), { "New size": "2G" });
  await hasOnly({ rootDiskMib: 2048 });

  const dialog = await fill(button(part(page, "Disk 2"), "Grow"), { "New size": "1G" });
  await refused(dialog, "a disk never shrinks");
  // Another user grows the first disk while the dialog is open.
  await api("PATCH", `${PROJECT}/vms/grown`, { spec: { disks: [{ sizeMib: 3072 }, { sizeMib: 2048 }] }, updateMask: "spec.disks" });
  await untilIdle(cluster);
  await type(dialog, { "New size": "4G" });
  await submit(dialog);
  await hasOnly({ rootDiskMib: 2048, disks: [{ sizeMib: 3072 }, { sizeMib: 4096 }] });

  await shows(page, "Disk 2", "4 GiB");
  await actByCommand(button(part(page, "Disk 1"), "Grow"), { "New size": "5G" });
  await hasOnly({ rootDiskMib: 2048, disks: [{ sizeMib: 5120 }, { sizeMib: 4096 }] });
});

test("a new disk is a volume, which grows, moves, and is detached and attached again", async () => {
  const { page, hasOnly } = await visitNew("store");
  const volume = "Volume store-disk-1";
  await act(await toAdd(page, "New disk"), { Size: "2G" });
  await shows(page, volume, /2 GiB, on its host\s*Deleted with the VM/);
  await untilIdle(cluster);

  await act(button(part(page, volume), "Change"), { Size: "3G" });
  await untilIdle(cluster);
  await act(button(part(page, volume), "Move"), { To: "shared" });
  await shows(page, volume, "3 GiB, in pool shared");
  await untilIdle(cluster);

  await act(button(part(page, volume), "Detach"));
  await part(page, volume).waitFor({ state: "detached" });
  await act(await toAdd(page, "Existing volume"));
  await part(page, volume).waitFor();
  await untilIdle(cluster);

  await actByCommand(await toAdd(page, "New disk"), { Size: "1G", Name: "logs", "Storage pool": "shared", "Delete it with": false });
  await shows(page, "Volume logs", /1 GiB, in pool shared\s*Kept when/);
  await hasOnly({});
});

test("a new disk that the VM does not take is deleted again", async () => {
  const { page } = await visitNew("full");
  await page.route(/:attach$/, (route) => route.fulfill({ status: 400, json: { message: "no more disks" } }));
  const dialog = await fill(await toAdd(page, "New disk"), { Size: "1G" });
  await button(dialog, "Add").click();
  await dialog.getByText("No more disks", { exact: true }).waitFor();
  await until(cluster, `${PROJECT}/volumes`, ({ volumes = [] }) => !volumes.some(({ name }) => name.startsWith("full-")));
});

test("a NIC is added, limited and freed of its limit, with errors at their fields", async () => {
  const { page, hasOnly } = await visitNew("wired", { nics: [{ network: "lab", bandwidthMbit: 50 }] });
  const first = { network: "lab", bandwidthMbit: 50 };
  const dialog = await fill(await toAdd(page, "NIC"), { Network: "office", "Mbit/s": "100", "Fixed IPv4": "nonsense" });
  await accessible(page);
  await refused(dialog, /./);
  await type(dialog, { "Fixed IPv4": "" });
  await submit(dialog);
  await hasOnly({ nics: [first, { network: "office", bandwidthMbit: 100 }] });
  await shows(page, "NIC 2", /office, 10\..*at most 100 Mbit\/s/);
  await accessible(page);

  await act(button(part(page, "NIC 2"), "Change"), { "Mbit/s": "" });
  await hasOnly({ nics: [first, { network: "office" }] });
  await actByCommand(button(part(page, "NIC 1"), "Change"), { "Mbit/s": "10" });
  await shows(page, "NIC 1", "at most 10 Mbit/s");
});

test("a NIC is removed after a question, and the next one on its network keeps its addresses", async () => {
  const { page, first } = await visitNew("twice", { nics: [{ network: "lab" }, { network: "lab" }] }, { reviews: true });
  const dialog = await fill(button(part(page, "NIC 1"), "Remove"));
  await run(dialog, "--help");
  await button(dialog, "Remove").click();
  const question = page.getByRole("alertdialog");
  await question.getByText(first.nicAddresses[0].ipv4).waitFor();
  assert.equal((await read("twice")).spec.nics.length, 2);

  await button(question, "Continue anyway").click();
  const { macs, nicAddresses } = await until(cluster, `${PROJECT}/vms/twice`, ({ spec }) => spec.nics.length === 1);
  assert.deepEqual([macs, nicAddresses[0].ipv4], [[first.macs[1]], first.nicAddresses[1].ipv4]);
});

test("an edit follows its NIC while another user changes the list", async () => {
  const { page, hasOnly } = await visitNew("raced", { nics: [{ network: "lab" }, { network: "office" }] });
  const dialog = await fill(button(part(page, "NIC 2"), "Change"), { "Mbit/s": "20" });
  await changeNics("raced", [{ network: "office", mac: (await read("raced")).macs[1] }]);
  await untilIdle(cluster);
  const [kept] = (await read("raced")).spec.nics;
  await send(dialog);
  await hasOnly({ nics: [{ ...kept, bandwidthMbit: 20 }] });

  await shows(page, "NIC 1", "20 Mbit/s");
  const late = await fill(button(part(page, "NIC 1"), "Change"), { "Mbit/s": "30" });
  await changeNics("raced", []);
  await button(late, "Save").click();
  await late.getByText("NIC 1 was changed or removed meanwhile").waitFor();
});

test("a VLAN tag creates the VLAN's network once", async () => {
  const { page, hasOnly } = await visitNew("tagged", { nics: [{ network: "lab" }] });
  const onVlan = { Network: "Another bridge…", Bridge: "br0", "VLAN tag": "20" };
  const dialog = await fill(button(part(page, "NIC 1"), "Change"), { ...onVlan, "VLAN tag": "4095" });
  await dialog.getByText("Must be a number from 1 to 4094").waitFor();
  await type(dialog, onVlan);
  await dialog.getByText("This creates the network br0-vlan-20").waitFor();
  for (const line of (await dialog.locator(".command code").textContent()).split(" &&\n")) await runLine(cluster.file, `${line} --help`);
  await send(dialog);
  await shows(page, "NIC 1", "VLAN 20 on br0");
  await untilIdle(cluster);

  await page.reload();
  await act(await toAdd(page, "NIC"), onVlan);
  await hasOnly({ nics: [{ network: "br0-vlan-20" }, { network: "br0-vlan-20" }] });
});

test("a firewall's checkbox sets and removes its labels", async () => {
  for (const app of ["db", "web"]) await api("POST", `${PROJECT}/firewalls`, { name: app, spec: { to: { app }, ports: ["443"] } });
  const { page, hasOnly } = await visitNew("guarded", { nics: [{ network: "lab" }] });
  const dialog = await fill(button(part(page, "NIC 1"), "Change"), { "Firewall db": true, "Firewall web": true });
  await button(dialog, "Save").click();
  await dialog.getByText("No labels fit this choice of firewalls").waitFor();

  await type(dialog, { "Firewall web": false });
  await dialog.getByText("The VM gets app=db.").waitFor();
  await submit(dialog);
  await hasOnly({ labels: { ...SPEC.labels, app: "db" } });
  assert.deepEqual((await read("guarded")).firewalls, ["db"]);

  await page.reload();
  await act(button(part(page, "NIC 1"), "Change"), { "Firewall db": false });
  await hasOnly({});
});

test("CD drives are added and removed, and a CD is inserted and ejected", async () => {
  const images = await browser.visit("/images");
  const upload = await fill(button(images, "Add image"), { Name: "setup" });
  const iso = Buffer.alloc(64 * 1024);
  iso.write("CD001", 32_769);
  await upload.getByLabel("Disk").setInputFiles({ name: "setup.iso", mimeType: "application/octet-stream", buffer: iso });
  await submit(upload);

  const { page, hasOnly } = await visitNew("player", { cdroms: ["none"] });
  await act(await toAdd(page, "CD drive"), { CD: "setup" });
  await hasOnly({ cdroms: ["none", "setup"] });
  await act(button(part(page, "CD drive 2"), "Eject"));
  await shows(page, "CD drive 2", "empty");
  await untilIdle(cluster);
  await act(button(part(page, "CD drive 1"), "Insert"), { CD: "setup" });
  await hasOnly({ cdroms: ["setup", "none"] });

  await shows(page, "CD drive 1", "setup");
  await actByCommand(button(part(page, "CD drive 2"), "Remove"));
  await hasOnly({ cdroms: ["setup"] });
  await act(button(part(page, "CD drive 1"), "Remove"));
  await hasOnly({ cdroms: undefined });
});

test("a device is added, changed and removed", async () => {
  await runLine(cluster.file, "novacron project update default --device gpu=2");
  const { page, hasOnly } = await visitNew("render");
  await act(await toAdd(page, "PCI or USB device"));
  await hasOnly({ devices: { gpu: 1 } });
  await actByCommand(button(part(page, "Device gpu"), "Change"), { Number: "2" });
  await shows(page, "Device gpu", "2 from its host");
  await act(button(part(page, "Device gpu"), "Change"), { Number: "1" });
  await hasOnly({ devices: { gpu: 1 } });
  await act(button(part(page, "Device gpu"), "Remove"));
  await hasOnly({ devices: undefined });
});

test("a viewer has no buttons, and the addresses of the former tabs lead to their content", async () => {
  await visitNew("plain");
  const { bearer } = await api("POST", "/v1/credentials", { name: "reader", role: "viewer", project: "default" });
  const page = await visitAs(browser, bearer, "/vms/default/plain/network");
  await shows(page, "Root disk", "1 GiB");
  assert.equal(await row(page, "Hardware").getByRole("button").or(button(page, "Add")).count(), 0);

  await page.goto(`${browser.address}/vms/default/plain/disks`);
  await link(page, "Snapshots").and(page.locator("[aria-current]")).waitFor();
});
