// Sign-in through a third-party identity provider, in the dashboard and with the CLI.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { access, program } from "../dev/cluster.mjs";
import { call } from "./api.mjs";
import { open } from "./browser.mjs";
import { start } from "./cluster.mjs";
import { CLIENT, startProvider } from "./provider.mjs";

const ALGORITHMS = ["RS256", "ES256", "EdDSA"];
let cluster;
let browser;
let directory;
const providers = [];

const post = (path, body) => call(cluster, "POST", path, body);

before(async () => {
  cluster = await start("--nodes", "1", "--hosts", "1");
  browser = await open(cluster);
  directory = await mkdtemp(join(tmpdir(), "novacron-sign-in-"));
  await post("/v1/data-key", {});
  for (const alg of ALGORITHMS) {
    const provider = await startProvider(browser.address, alg);
    providers.push(provider);
    const name = alg.toLowerCase();
    await post("/v1/issuers", { name, url: provider.url, clientId: CLIENT.id, clientSecret: CLIENT.secret, scopes: "profile groups" });
    await post("/v1/members", { issuer: name, group: "team", role: "operator", project: "-" });
  }
});
after(async () => {
  for (const provider of providers) provider.end();
  await (browser ?? cluster)?.end();
  await rm(directory, { recursive: true, force: true });
});

/** Opens a page without a session. Blocks the external fonts of the provider's pages, so that no request leaves this machine. */
async function visit(path) {
  const page = await browser.visit(path, { signedIn: false });
  await page.context().route(({ hostname }) => hostname !== "127.0.0.1", (route) => route.abort());
  return page;
}

/** Signs in at the provider, and grants the client's scopes. */
async function confirm(page, name) {
  await page.locator("[name=login]").fill(name);
  await page.locator("[name=password]").fill("any");
  await page.locator("[type=submit]").click();
  await page.getByRole("button", { name: "Continue" }).click();
}

for (const alg of ALGORITHMS) {
  test(`a browser signs in with ${alg}`, async () => {
    const page = await visit("/hosts");
    await page.getByRole("button", { name: `Sign in with ${alg.toLowerCase()}` }).click();
    await confirm(page, "ann");
    // The browser returns to the requested page.
    await page.getByRole("link", { name: "host-0001" }).first().waitFor();
    assert.equal(new URL(page.url()).pathname, "/hosts");
    const own = await page.evaluate(async () => (await fetch("/v1/session", { headers: { "x-novacron-ui": "1" } })).json());
    assert.deepEqual([own.issuer, own.role], [alg.toLowerCase(), "operator"]);
    await page.context().close();
  });
}

test("a user who declines at the provider is not signed in, and sees why", async () => {
  const page = await visit("/");
  await page.getByRole("button", { name: "Sign in with rs256" }).click();
  await page.getByRole("link", { name: /Cancel/ }).click();
  await page.getByRole("alert").filter({ hasText: "did not sign you in: access_denied" }).waitFor();
  await page.getByRole("button", { name: "Sign in with rs256" }).waitFor();
  await page.context().close();
});

test("a command line signs in with a code that a browser confirms", async () => {
  const file = join(directory, "people.json");
  const run = (line, own) => spawn(program, line.split(" "), { stdio: ["ignore", "pipe", "pipe"], env: { ...process.env, NOVACRON_ACCESS: own, XDG_CONFIG_HOME: directory } });
  const ended = (child) => new Promise((done) => child.on("exit", done));
  assert.equal(await ended(run(`issuer access ${file}`, cluster.file)), 0);

  const login = run("login es256", file);
  const end = ended(login);
  let said = "";
  const address = await new Promise((found, failed) => {
    login.stderr.on("data", (part) => {
      const complete = /or open (\S+)/.exec((said += part));
      if (complete) found(complete[1]);
    });
    login.on("exit", () => failed(new Error(said)));
  });
  const page = await visit("/");
  await page.goto(address);
  await page.getByRole("button", { name: "Continue" }).click();
  await confirm(page, "ben");
  assert.equal(await end, 0, said);
  assert.match((await access(file)).bearer, /^nct\./);
  assert.equal(await ended(run("vm list", file)), 0);
  assert.equal(await ended(run("logout", file)), 0);
  assert.notEqual(await ended(run("vm list", file)), 0);
  await page.context().close();
});
