// Formats times and durations. Times are relative, with the exact time as a tooltip.
import { Cell, useSources } from "../live/cell";

const UNITS: [Intl.RelativeTimeFormatUnit, number][] = [
  ["day", 86_400],
  ["hour", 3600],
  ["minute", 60],
  ["second", 1],
];
const relative = new Intl.RelativeTimeFormat(undefined, { style: "narrow", numeric: "always" });
const exact = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "medium" });
const clock = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric", hour: "2-digit", minute: "2-digit", second: "2-digit" });

/** The current time, Unix ms. It ticks every 5 s, so that relative times are rerendered. */
export const now = new Cell(Date.now());
setInterval(() => now.set(Date.now()), 5000);
/** Whether times are shown as absolute instead of relative. The key `t` toggles it. */
export const showExactTimes = new Cell(false);

/** Tolerated clock skew, so that a recent event is not shown as in the future. */
const SKEW_S = 10;

/** Formats a timestamp relative to now: `5m ago`, or `in 2h` for a future one. */
export function ago(at: string): string {
  const apart = Math.round((Date.parse(at) - Date.now()) / 1000);
  const seconds = apart >= 0 && apart < SKEW_S ? -0 : apart;
  const [unit, size] = UNITS.find(([, size]) => Math.abs(seconds) >= size) ?? ["second", 1];
  return relative.format(Math.round(seconds / size), unit);
}

/** The time of day, with the date unless it is today's. */
export function clockTime(ms: number): string {
  const at = new Date(ms);
  const today = at.toDateString() === new Date().toDateString();
  return at.toLocaleString(undefined, { hour: "2-digit", minute: "2-digit", ...(today ? {} : { month: "short", day: "numeric" }) });
}

export const exactTime = (at: string) => exact.format(new Date(at));

export function Time({ at }: { at?: string }) {
  useSources(now, showExactTimes);
  if (!at) return null;
  return (
    <time dateTime={at} title={exactTime(at)}>
      {showExactTimes.get() ? clock.format(new Date(at)) : ago(at)}
    </time>
  );
}

/** Formats a duration: `3.2 s`, `4 min 10 s`, `2 h 5 min`. */
export function formatDuration(ms: number): string {
  const seconds = Math.max(0, ms / 1000);
  if (seconds < 1) return `${Math.round(ms)} ms`;
  if (seconds < 60) return `${seconds < 10 ? seconds.toFixed(1) : Math.round(seconds)} s`;
  const minutes = Math.floor(seconds / 60);
  const rest = Math.floor(seconds % 60);
  if (minutes < 60) return rest ? `${minutes} min ${rest} s` : `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h${minutes % 60 ? ` ${minutes % 60} min` : ""}` : `${Math.round(hours / 24)} days`;
}

const TYPED_MS: [unit: string, ms: number][] = [["d", 86_400_000], ["h", 3_600_000], ["m", 60_000], ["s", 1000], ["ms", 1]];

/** Formats a duration for an input field: `20s`, `5m`. */
export function durationInput(ms: number): string {
  const [unit, size] = TYPED_MS.find(([, size]) => ms >= size && ms % size === 0) ?? ["ms", 1];
  return `${ms / size}${unit}`;
}

/** Parses a typed duration to milliseconds. A plain number is milliseconds. */
export function toMs(typed: string): number {
  const [, number = "", unit = "ms"] = /^\s*([\d.]+)\s*(ms|s|m|min|h|d)?\s*$/i.exec(typed) ?? [];
  const size = TYPED_MS.find(([name]) => name === unit.toLowerCase().replace("min", "m"))?.[1] ?? 1;
  return number ? Math.round(Number(number) * size) : NaN;
}
