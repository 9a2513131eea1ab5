// The receivers of alerts, and the signals in the form of a rule.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { call } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { startSink } from "./sink.mjs";
import { accessible, act, actByCommand, activate, button, fill, refused, row, submit, type, visitAs } from "./steps.mjs";

let cluster;
let browser;
let sink;
const api = (...request) => call(cluster, ...request);
const receiver = (page, name) => row(page, "Receivers", name);

/** Presses Test, and returns the request that the webhook has got. */
async function tested(page, name) {
  await page.reload();
  await activate(button(receiver(page, name), "Test"));
  await page.getByText(`accepted by ${name}`).first().waitFor();
  return sink.requests.at(-1);
}

before(async () => {
  sink = await startSink();
  cluster = await start("--nodes", "1", "--hosts", "1");
  await api("POST", "/v1/data-key", {});
  browser = await open(cluster);
});
afterEach(() => browser?.closePages());
after(async () => {
  sink?.end();
  await (browser ?? cluster)?.end();
});

test("a webhook keeps its secrets through changes, and never shows them", async () => {
  const page = await browser.visit("/alerts", { bypassCSP: true });
  const assertNoSecret = async () => assert.doesNotMatch(await page.evaluate(() => document.body.innerText + JSON.stringify(sessionStorage)), /hunter/);
  let dialog = await fill(button(page, "New receiver"), { Name: "chat", Kind: "webhook", URL: `http://${sink.address}/hunter1`, Bearer: "hunter2" });
  assert.equal(await dialog.getByLabel("Recipients").count(), 0);
  await assertNoSecret();
  await accessible(page);
  await submit(dialog);
  assert.deepEqual(await tested(page, "chat"), { path: "/hunter1", authorization: "Bearer hunter2" });

  const { etag } = await api("GET", "/v1/receivers/chat");
  dialog = await fill(button(receiver(page, "chat"), "Change"));
  for (const label of ["URL", "Bearer token"]) assert.equal(await dialog.getByLabel(label).inputValue(), "");
  await assertNoSecret();
  await button(dialog, "Save").click();
  await dialog.waitFor({ state: "detached" });
  assert.equal((await api("GET", "/v1/receivers/chat")).etag, etag);

  await act(button(receiver(page, "chat"), "Change"), { Lowest: "critical" });
  assert.deepEqual(await tested(page, "chat"), { path: "/hunter1", authorization: "Bearer hunter2" });
  await act(button(receiver(page, "chat"), "Change"), { Remove: true });
  assert.deepEqual(await tested(page, "chat"), { path: "/hunter1", authorization: undefined });

  await act(button(receiver(page, "chat"), "Delete"), { Type: "chat" });
  await page.getByText("No receivers").waitFor();
});

test("mail has its own fields, and another server needs the password again", async () => {
  const page = await browser.visit("/alerts", { bypassCSP: true });
  const fields = { Name: "post", URL: `smtp://${sink.address}`, Sender: "a@example.com", Recipients: "b@example.com, c@example.com", User: "me", Password: "hunter2" };
  await act(button(page, "New receiver"), fields);
  await receiver(page, "b@example.com, c@example.com").waitFor();
  await accessible(page);

  const dialog = await fill(button(receiver(page, "post"), "Change"), { URL: `smtps://${sink.address}` });
  await refused(dialog, "again for another server");
  await type(dialog, { Password: "hunter3" });
  await submit(dialog);
  await receiver(page, "smtps://").waitFor();
});

test("the form's command creates a receiver, and Test says why one fails", async () => {
  const page = await browser.visit("/alerts");
  await actByCommand(button(page, "New receiver"), { Name: "pager", Kind: "alertmanager", URL: `http://${sink.address}` });
  assert.equal((await tested(page, "pager")).path, "/api/v2/alerts");

  await api("POST", "/v1/receivers", { name: "broken", kind: "webhook", url: `http://${sink.address}/broken` });
  await activate(button(receiver(page, "broken"), "Test"));
  await page.getByText(/broken: .*500/i).first().waitFor();
});

test("an operator tests receivers, and changes none", async () => {
  await api("POST", "/v1/receivers", { name: "plain", kind: "webhook", url: `http://${sink.address}` });
  const { bearer } = await api("POST", "/v1/credentials", { name: "olga", role: "operator", project: "-" });
  const page = await visitAs(browser, bearer, "/alerts");
  await receiver(page, "plain").waitFor();
  assert.deepEqual(await receiver(page, "plain").getByRole("button").allInnerTexts(), ["Test"]);
  assert.equal(await button(page, "New receiver").count(), 0);
});

test("a rule's form explains the signal and its unit", async () => {
  const page = await browser.visit("/alerts");
  const dialog = await fill(button(page, "New rule"), { Name: "full", Signal: "vm-file-system-percent", Value: "90" });
  await dialog.getByText("For each VM: usage of the guest's fullest file system").waitFor();
  await dialog.getByText("In percent.", { exact: true }).waitFor();
  await submit(dialog);
  await row(page, "Rules", "vm-file-system-percent above 90").first().waitFor();
});
