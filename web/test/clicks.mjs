// Records which click and submit handlers ran in any browser of a test run, in the file that CLICKS names.
// Usage: `node test/clicks.mjs FILE` lists the handlers that never ran, and fails if there are any.
import { appendFile, readFile, readdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const built = process.env.WEB_DIST ?? join(dirname(dirname(fileURLToPath(import.meta.url))), "dist");

/** Matches the code before a click or submit handler. It does not match in the console's bundle, which is minified. */
const HANDLER = /\b(?:onClick:|run:|run =) (?=async\b|\()/g;

/** Handlers that leave the page, which discards its coverage. The bundler may add a number to their name. */
const LEAVES = /^\(\) => (?:location\.reload|void leave\d*)\(/;

/** Returns the offsets of the handlers in a script. */
const handlers = (source) =>
  [...source.matchAll(HANDLER)].map(({ 0: before, index }) => index + before.length).filter((at) => !LEAVES.test(source.slice(at, at + 40)));

/** Starts coverage for a page, and records it before the page is left or closed. */
export async function watch(page) {
  if (!process.env.CLICKS) return;
  const begin = () => page.coverage.startJSCoverage({ resetOnNavigation: false });
  const first = (owner, name, act) => {
    const then = owner[name].bind(owner);
    owner[name] = async (...options) => {
      await act();
      return then(...options);
    };
  };
  await begin();
  for (const leave of ["goto", "reload"]) first(page, leave, () => note(page).then(begin));
  first(page.context(), "close", () => note(page));
}

async function note(page) {
  if (page.isClosed()) return;
  const scripts = await page.coverage.stopJSCoverage();
  const lines = scripts.flatMap(({ url, source = "", functions }) => {
    const ran = new Set(functions.filter(({ ranges }) => ranges[0].count).map(({ ranges }) => ranges[0].startOffset));
    return handlers(source).filter((at) => ran.has(at)).map((at) => `${basename(url)} ${at}\n`);
  });
  await appendFile(process.env.CLICKS, lines.join(""));
}

async function missing(file) {
  const clicked = new Set((await readFile(file, "utf8")).split("\n"));
  const scripts = (await readdir(built)).filter((name) => name.endsWith(".js"));
  const found = scripts.map(async (name) => {
    const source = await readFile(join(built, name), "utf8");
    const left = handlers(source).filter((at) => !clicked.has(`${name} ${at}`));
    return left.map((at) => `web/dist/${name}:${source.slice(0, at).split("\n").length}: ${source.slice(at, at + 100).split("\n")[0]}`);
  });
  return (await Promise.all(found)).flat();
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const left = await missing(process.argv[2]);
  if (left.length) process.stderr.write(`No test clicks what calls these:\n${left.join("\n")}\n`);
  process.exitCode = left.length ? 1 : 0;
}
