// Calls the API directly, to set up tests and for actions that the dashboard does not offer.
import assert from "node:assert/strict";
import { callApi } from "../dev/cluster.mjs";

/** Sends a request, which must succeed, and returns the response. */
export async function call(cluster, method, path, body) {
  const response = await callApi(cluster, { path, method, headers: { "content-type": "application/json" }, body: body && JSON.stringify(body) });
  const text = await response.text();
  assert.equal(response.statusCode, 200, `${method} ${path}: ${text}`);
  return JSON.parse(text);
}
