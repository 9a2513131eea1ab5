// Reads the API's .proto files: messages with their fields, and calls, each with its comment and options.
import { readFile, readdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const DIRECTORY = join(dirname(fileURLToPath(import.meta.url)), "../../proto/proto/novacron/v1");
const TOKEN = /\/\/.*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[\w.-]+|\S/g;

/** The tokens of one file. `comment` has the comment before the last token that was taken. */
class Tokens {
  comment = "";

  constructor(file, source) {
    this.file = file;
    this.rest = source.match(TOKEN).reverse();
  }

  peek() {
    return this.rest.findLast((token) => !token.startsWith("//"));
  }

  take(expected) {
    const lines = [];
    while (this.rest.at(-1)?.startsWith("//")) lines.push(this.rest.pop().slice(2).trim());
    this.comment = lines.join(" ");

    const token = this.rest.pop();
    if (token === undefined || (expected && token !== expected)) throw new Error(`${this.file}: expected ${expected ?? "more"}, found ${token}`);
    return token;
  }

  /** Takes the next token if it is this one. */
  accept(token) {
    return this.peek() === token && Boolean(this.take());
  }

  skipPast(token) {
    while (this.take() !== token);
  }
}

/** Reads a value in the text format of protobuf. */
function readValue(tokens) {
  const token = tokens.take();
  if (token === "{") {
    const fields = {};
    while (!tokens.accept("}")) {
      const name = tokens.take();
      tokens.accept(":");
      const value = readValue(tokens);
      fields[name] = name in fields ? [fields[name], value].flat() : value;
      tokens.accept(",");
    }
    return fields;
  }

  if (token === "[") {
    const items = [];
    while (!tokens.accept("]")) {
      items.push(readValue(tokens));
      tokens.accept(",");
    }
    return items;
  }

  if (/^["']/.test(token)) return token.slice(1, -1).replace(/\\(.)/g, "$1");
  return { true: true, false: false }[token] ?? token;
}

/** Reads `(NAME) = VALUE` into `options`. */
function readOption(tokens, options) {
  tokens.accept("(");
  const name = tokens.take();
  tokens.accept(")");
  tokens.take("=");
  options[name] = readValue(tokens);
}

function readField(tokens) {
  const field = { type: tokens.take(), comment: tokens.comment, options: {} };
  if (field.type === "optional" || field.type === "repeated") {
    field.label = field.type;
    field.type = tokens.take();
  } else if (field.type === "map") {
    tokens.skipPast(",");
    field.label = "map";
    field.type = tokens.take();
    tokens.take(">");
  }

  field.name = tokens.take();
  tokens.take("=");
  tokens.take();
  if (tokens.accept("[")) {
    do readOption(tokens, field.options);
    while (tokens.accept(","));
    tokens.take("]");
  }
  tokens.take(";");
  return field;
}

function readMessage(tokens) {
  const message = { fields: [], options: {} };
  tokens.take("{");
  while (!tokens.accept("}")) {
    if (tokens.accept("option")) {
      readOption(tokens, message.options);
      tokens.take(";");
    } else if (tokens.accept("reserved")) {
      tokens.skipPast(";");
    } else if (tokens.accept("oneof")) {
      tokens.take();
      message.fields.push(...readMessage(tokens).fields);
    } else {
      message.fields.push(readField(tokens));
    }
  }
  return message;
}

/** Reads `(MESSAGE)` or `(stream MESSAGE)`. */
function readParameter(tokens) {
  tokens.take("(");
  tokens.accept("stream");
  const message = tokens.take();
  tokens.take(")");
  return message;
}

function readCalls(tokens, calls) {
  tokens.take("{");
  while (!tokens.accept("}")) {
    tokens.take("rpc");
    const comment = tokens.comment;
    const name = tokens.take();
    const request = readParameter(tokens);
    tokens.take("returns");
    const response = readParameter(tokens);
    const options = tokens.accept(";") ? {} : readMessage(tokens).options;
    calls[name] = { comment, request, response, options };
  }
}

/** Returns the API's `messages` and `calls`, each by name. */
export async function readApi() {
  const api = { messages: {}, calls: {} };
  for (const file of (await readdir(DIRECTORY)).sort()) {
    const tokens = new Tokens(file, await readFile(join(DIRECTORY, file), "utf8"));
    while (tokens.peek()) {
      if (tokens.accept("message")) {
        const name = tokens.take();
        api.messages[name] = readMessage(tokens);
      } else if (tokens.accept("service")) {
        tokens.take();
        readCalls(tokens, api.calls);
      } else {
        tokens.skipPast(";");
      }
    }
  }
  return api;
}
