// The one way in which tests wait for a condition, besides Playwright's locators, which have the same limit.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect, isDeepStrictEqual } from "node:util";

/** The limit of every wait. It only ends a test that has failed, so it is far longer than a busy machine needs. */
export const WAIT_MS = 1000 * Number(process.env.WAIT_SECONDS ?? 300);
const INTERVAL_MS = { first: 20, longest: 500 };

const format = (value) => inspect(value, { depth: 6 });

/** Reads a value until it passes `holds`, and returns it. Fails with the last value. */
export async function eventually(what, read, holds = Boolean) {
  const end = performance.now() + WAIT_MS;
  for (let interval = INTERVAL_MS.first; ; interval = Math.min(2 * interval, INTERVAL_MS.longest)) {
    const value = await read();
    if (await holds(value)) return value;
    if (performance.now() > end) assert.fail(`timed out waiting for ${what}; the last value was ${format(value)}`);
    await sleep(interval);
  }
}

/** Reads a value until it equals `expected`. */
export const becomes = (read, expected) => eventually(format(expected), read, (value) => isDeepStrictEqual(value, expected));
