// Converts pairs such as labels to and from text with one `KEY=VALUE` per line.
import { text } from "../../text";

/** Splits a list that is separated by spaces or commas. */
export const words = (typed = "") => typed.split(/[\s,]+/).filter(Boolean);

export const toLines = (pairs: Record<string, string | number> = {}) =>
  Object.entries(pairs)
    .map(([key, value]) => `${key}=${value}`)
    .join("\n");

/** Parses `KEY=VALUE` pairs that are separated by newlines or commas. */
export function fromLines(typed = ""): Record<string, string> {
  const lines = typed.split(/[\n,]/).filter((line) => line.trim());
  return Object.fromEntries(
    lines.map((line) => {
      const [key = "", ...value] = line.split("=");
      return [key.trim(), value.join("=").trim()];
    }),
  );
}

/** Matches `NAME=NUMBER` pairs. */
export const NUMBER_PAIRS = /^([^\s,=]+=\d{1,9}([\s,]+|$))+$/;

/** The format of a field with `NAME=MILLISECONDS` pairs. */
export const MILLISECONDS: [RegExp, string] = [NUMBER_PAIRS, text.form.noMs];

/** Parses `NAME=NUMBER` pairs. */
export const fromNumberPairs = (typed = "") => Object.fromEntries(Object.entries(fromLines(words(typed).join())).map(([name, number]) => [name, Number(number) || 0]));
