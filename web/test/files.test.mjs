// The files in a backup. Simulated disks have no content, so the test sends the streams itself.
import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { call, untilIdle } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { accessible, activate, button, heading, link, row, run, runLine } from "./steps.mjs";

const MIB = 1024 * 1024;
const ODD = "<img src=x> a&b#c'\u001b?";
const directory = (name) => ({ name, kind: "directory", mode: 0o755, modifiedAt: "2026-03-02T09:14:07Z" });
const file = (name, size) => ({ ...directory(name), kind: "file", mode: 0o644, sizeBytes: String(size) });
const data = (text) => ({ data: Buffer.from(text).toString("base64") });

const filesystems = [
  { device: "/dev/sda1", type: "ntfs" },
  { device: "/dev/sda2", type: "ext4", mountPoint: "/" },
  { device: "/dev/sda3", type: "crypto_LUKS", problem: "it is encrypted; attach the disks to a VM" },
];
const listing = (files, last = { complete: true }) => [{}, { found: directory(""), filesystems }, { files }, last];

/** The messages of each call, by its verb, file system and path. */
const STREAMS = {
  "browse /": listing([file("big.img", 900 * MIB), directory("cut"), directory("etc"), { name: "latest", kind: "link", target: "big.img" }]),
  "browse /cut": listing([file("first", 1)], {}),
  "browse /etc": listing([file(ODD, 3), file("broken", 9), file("hosts", 11)], { complete: true, moreFiles: "12" }),
  "browse /dev/sda1/": listing([file("Übersicht.txt", 7)]),
  "readFile /etc": [{ found: directory("etc") }, data("archive"), { complete: true }],
  "readFile /etc/hosts": [{ found: file("hosts", 11) }, data("127.0"), {}, data(".0.1 a"), { complete: true }],
  "readFile /etc/broken": [{ found: file("broken", 9) }, data("half")],
  [`readFile /etc/${ODD}`]: [{ found: file(ODD, 3) }, data("odd"), { complete: true }],
  "readFile /latest": [{ found: file("big.img", 900 * MIB) }],
};

let cluster;
let browser;
let store;

before(async () => {
  store = await mkdtemp(join(tmpdir(), "novacron-store-"));
  cluster = await start("--nodes", "1", "--hosts", "1");
  await call(cluster, "POST", "/v1/data-key", {});
  await call(cluster, "POST", "/v1/images", { name: "os" });
  await call(cluster, "POST", "/v1/stores", { name: "near", url: store, secret: { password: "hunter2" }, noClusterBackups: true });
  await call(cluster, "POST", "/v1/projects/default/vms", { name: "web", spec: { image: "os", vcpus: 1, memoryMib: 64 } });
  await untilIdle(cluster);
  await runLine(cluster.file, "novacron backup create web --store near");
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(async () => {
  await (browser ?? cluster)?.end();
  await rm(store, { recursive: true, force: true });
});

/** Opens the backup's files. Responses wait for `ready`, and calls without a stream go to the node. */
async function browse(ready) {
  const page = await browser.visit("/vms/default/web/backups", { bypassCSP: true });
  await page.route(/:(browse|readFile)\?/, async (route) => {
    const { pathname, searchParams } = new URL(route.request().url());
    const messages = STREAMS[`${pathname.split(":")[1]} ${searchParams.get("filesystem") ?? ""}${searchParams.get("path")}`];
    await ready;
    await (messages ? route.fulfill({ contentType: "text/event-stream", body: messages.map((message) => `data: ${JSON.stringify(message)}\n\n`).join("") }) : route.continue());
  });
  await activate(button(page, "Browse files"));
  await heading(page, "Files of web");
  return page;
}

async function saved(control) {
  const [download] = await Promise.all([control.page().waitForEvent("download"), activate(control)]);
  return [download.suggestedFilename(), await readFile(await download.path(), "utf8")];
}

const downloadOf = (page, name) => button(row(page, "Files", name), "Download");

test("files and directories are downloaded, but not from an incomplete stream", async () => {
  const page = await browse();
  await activate(link(page, "etc/"));
  await page.getByText(/^12 more entries/).waitFor();
  await accessible(page);

  const names = [];
  page.on("download", (download) => names.push(download.suggestedFilename()));
  await activate(downloadOf(page, "broken"));
  await page.getByText(/it is incomplete, so nothing was saved/).first().waitFor();
  assert.deepEqual(await saved(downloadOf(page, "hosts")), ["hosts", "127.0.0.1 a"]);
  assert.deepEqual(await saved(button(page, "Download this directory")), ["etc.tar", "archive"]);
  assert.deepEqual(names, ["hosts", "etc.tar"]);
  assert.equal((await saved(downloadOf(page, "<img src=x>")))[1], "odd");
});

test("a large file has a command instead of a download, also behind a link", async () => {
  const page = await browse();
  await activate(downloadOf(page, /^big\.img/));
  const dialog = page.getByRole("dialog");
  await dialog.getByText(/^novacron backup cp \S+:\/big\.img \.\/big\.img$/).waitFor();
  await run(dialog, "--help");
  await button(dialog, "Close").click();

  await activate(downloadOf(page, "latest"));
  await button(page, "Show command").click();
  await dialog.getByText(/:\/latest/).waitFor();
});

test("an archive that grows too large is given up", async () => {
  const page = await browse();
  await link(page, "etc/").waitFor();
  await page.evaluate((size) => {
    const message = new TextEncoder().encode(`data: {"data":"${"A".repeat(size)}"}\n\n`);
    const original = fetch;
    const endless = () => new Response(new ReadableStream({ pull: (stream) => stream.enqueue(message) }));
    window.fetch = async (path, options) => (path.includes(":readFile") ? endless() : original(path, options));
  }, MIB);
  await activate(downloadOf(page, "etc/"));
  await button(page, "Show command").click();
  await page.getByRole("heading", { name: "etc.tar is too large for the browser" }).waitFor();
});

test("the page says that it is opening, that a listing is incomplete, and why the node refuses", async () => {
  let respond;
  const page = await browse(new Promise((resolve) => (respond = resolve)));
  await page.getByText("Opening the backup…").waitFor();
  respond();
  await activate(link(page, "cut/"));
  await page.getByRole("alert").getByText(/The listing is incomplete/).waitFor();

  await page.getByText(/it is encrypted/i).waitFor();
  await link(page, "/dev/sda1").click();
  await row(page, "Files", "Übersicht.txt").waitFor();
  await link(page, "/dev/sda3").click();
  await page.getByRole("alert").getByText(/it is encrypted/i).waitFor();
  await link(page, "/dev/sda2").click();
  await page.getByRole("alert").getByText(/the backup has no disks/i).waitFor();

  await page.reload();
  await page.getByLabel("File system").fill("/dev/sda1");
  await button(page, "Open").click();
  await row(page, "Files", "Übersicht.txt").waitFor();
});

test("a command has a guest's control characters only as escapes", async () => {
  const page = await browse();
  await page.goto(page.url().replace(/\?.*/, `?path=${encodeURIComponent(`/${ODD}`)}`));
  const line = await page.locator(".command code").textContent();
  assert.ok(!line.includes("\u001b"));
  assert.ok((await runLine(cluster.file, line.replace("novacron backup ls", "printf %s"))).endsWith(`:/${ODD}`));
});
