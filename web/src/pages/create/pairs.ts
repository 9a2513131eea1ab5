// Converts pairs such as labels to and from text with one `KEY=VALUE` per line.
import { text } from "../../text";

/** Splits a list that is separated by spaces or commas. */
export const words = (typed = "") => typed.split(/[\s,]+/).filter(Boolean);

/** Pairs as `KEY=VALUE`, for the CLI. */
export const toPairs = (pairs: Record<string, string | number> = {}) => Object.entries(pairs).map((pair) => pair.join("="));

/** A value that a line could not hold as it is gets the quotes of JSON. */
const quote = (value: string) => (/^[\s"]|\s$|[\n\r\u2028\u2029]/.test(value) ? JSON.stringify(value) : value);

function unquote(typed: string): string {
  try {
    return typed.startsWith('"') ? (JSON.parse(typed) as string) : typed;
  } catch {
    return typed;
  }
}

export const toLines = (pairs: Record<string, string | number> = {}) =>
  Object.entries(pairs)
    .map(([key, value]) => `${key}=${quote(String(value))}`)
    .join("\n");

/** Parses one `KEY=VALUE` on each line. */
export function fromLines(typed = ""): Record<string, string> {
  const lines = typed.split("\n").filter((line) => line.trim());
  return Object.fromEntries(
    lines.map((line) => {
      const [key = "", ...value] = line.split("=");
      return [key.trim(), unquote(value.join("=").trim())];
    }),
  );
}

/** The format of a field with such lines. */
export const PAIRS: [RegExp, string] = [/^([^\s,=]+ *(=[^\n]*)?(\n\s*|$))+$/, text.form.noPairs];

/** Matches `NAME=NUMBER` pairs. */
export const NUMBER_PAIRS = /^([^\s,=]+=\d{1,9}([\s,]+|$))+$/;

/** The format of a field with `NAME=MILLISECONDS` pairs. */
export const MILLISECONDS: [RegExp, string] = [NUMBER_PAIRS, text.form.noMs];

/** Parses `NAME=NUMBER` pairs. */
export const fromNumberPairs = (typed = "") => Object.fromEntries(Object.entries(fromLines(words(typed).join("\n"))).map(([name, number]) => [name, Number(number) || 0]));
