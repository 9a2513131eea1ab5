// Writes src/api/schema.ts, the types of the API's messages, from the OpenAPI document that the program serves.
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import openapi, { astToString } from "openapi-typescript";
import { callApi, start } from "./cluster.mjs";

const cluster = await start("--nodes", "1", "--hosts", "1");
const response = await callApi(cluster, { path: "/openapi.json" });
// The pages come with the program, so they know all values of a field.
const text = (await response.text()).replaceAll("novacron.v1.", "").replaceAll("x-extensible-enum", "enum").replaceAll(/,\s*"title": "\w+"/g, "");
await cluster.end();
const document = JSON.parse(text);
// Only the message types are needed: the pages hard-code their paths.
const messages = { ...document, paths: {} };
const ast = await openapi(messages, { rootTypes: true, rootTypesNoSchemaPrefix: true });
const head = "// The messages of the API. Written by `web/dev/run types`; change the .proto files instead.\n\n";
const web = dirname(dirname(fileURLToPath(import.meta.url)));
await writeFile(join(web, "src/api/schema.ts"), head + astToString(ast));
