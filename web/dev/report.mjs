// Writes benchmark results as a page in the format of docs/testing/benchmarks.md.
import { execFileSync } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { cpus, release, type } from "node:os";

const HEAD = `# Benchmarks of the dashboard

\`make bench NAME=web\` writes this page and \`dashboard-benchmarks.json\`, in about 5 minutes after the build. \`ROWS=1,2\` measures only those rows, and keeps the others.

The benchmark opens the pages in Chromium, without a GPU, on the machine that also runs the nodes. CPU time is that of the page's main thread. A figure is the median of the rounds, with the lowest and the highest value.

`;

const median = (figures) => {
  const sorted = [...figures].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
};
/** Rounds to three digits, or to a whole number if it has more. */
const short = (figure) => figure.toFixed(figure >= 100 ? 0 : figure >= 10 ? 1 : 2);

function formatFigures(figures) {
  if (!figures.length) return "–";
  const middle = short(median(figures));
  return figures.length > 1 ? `${middle} (${short(Math.min(...figures))}–${short(Math.max(...figures))})` : middle;
}

/** Formats a table row. `most` is the figure's upper limit; `times` is its limit as a multiple of the baseline. */
function line({ what, unit, ours, peer, beside = [], most, times }) {
  const ratio = median(beside) ? median(ours) / median(beside) : undefined;
  const aim = most !== undefined ? `≤ ${short(most)}` : times !== undefined ? `≤ ${times}x` : "–";
  const reached = most !== undefined ? median(ours) <= most : times !== undefined ? ratio <= times : undefined;
  const commandOutput = reached === undefined ? "" : reached ? "reached" : "**not reached**";
  return `| ${what} | ${unit} | ${formatFigures(ours)} | ${peer ? `${peer} ${formatFigures(beside)}` : "–"} | ${ratio?.toFixed(2) ?? "–"} | ${aim} | ${commandOutput} |\n`;
}

const commandOutput = (program, ...options) => execFileSync(program, options, { encoding: "utf8" }).trim();

/** Describes the machine and versions of a run. */
export const environment = (chromium) => ({
  date: new Date().toISOString().slice(0, 10),
  commit: commandOutput("git", "describe", "--always", "--dirty", "--abbrev=12"),
  machine: `${cpus().length} processors (${cpus()[0].model}), ${type()} ${release()}, Chromium ${chromium}`,
});

/** Writes the page and the data file. Rows not measured in this run are kept. `texts` has each row's title and bottleneck. */
export async function write(page, texts, around, rows) {
  const file = page.replace(/md$/, "json");
  const earlier = JSON.parse(await readFile(file, "utf8").catch(() => "{}"));
  const all = { ...earlier, ...Object.fromEntries(Object.entries(rows).map(([row, figures]) => [row, { around, figures }])) };
  let text = HEAD;
  for (const [row, { around }] of Object.entries(all)) text += `- Row ${row}: taken on ${around.date} of ${around.commit}, on ${around.machine}.\n`;
  for (const [row, { figures }] of Object.entries(all)) {
    const [title, limits] = texts[row];
    text += `\n## ${row}. ${title}\n\n| what | unit | ours | beside | ratio | to reach | |\n|---|---|---:|---:|---:|---:|---|\n`;
    text += figures.map(line).join("");
    if (limits) text += `\n${limits}\n`;
  }
  await writeFile(file, `${JSON.stringify(all, null, 2)}\n`);
  await writeFile(page, text);
}
