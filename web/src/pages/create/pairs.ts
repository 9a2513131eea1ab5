// Converts pairs such as labels to and from text with one `KEY=VALUE` per line.
export const toLines = (pairs: Record<string, string> = {}) =>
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
