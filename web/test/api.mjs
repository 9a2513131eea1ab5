// Calls the API directly, to set up tests and for actions that the dashboard does not offer.
import assert from "node:assert/strict";
import { callApi } from "../dev/cluster.mjs";
import { eventually } from "./eventually.mjs";

/** Sends a request, which must succeed, and returns the response. */
export async function call(cluster, method, path, body) {
  const response = await callApi(cluster, { path, method, headers: { "content-type": "application/json" }, body: body && JSON.stringify(body) });
  const text = await response.text();
  assert.equal(response.statusCode, 200, `${method} ${path}: ${text}`);
  return JSON.parse(text);
}

/** Reads a path until the response passes the test, and returns it. */
export const until = (cluster, path, holds) => eventually(`${path} to pass ${holds}`, () => call(cluster, "GET", path), holds);

/** Waits until all operations have ended. */
export const untilIdle = (cluster) => until(cluster, "/v1/operations?page.pageSize=5&page.filter=done!%3Dtrue", ({ operations }) => !operations);

/** Waits until the operation that a response names has ended, if there is one. The API's `:wait` would return after 30 s. */
export const untilEnded = (cluster, { operation }) => operation && until(cluster, `/v1/operations/${operation}`, ({ done }) => done);
