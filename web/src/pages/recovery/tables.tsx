// The copies of a standby, and its rehearsals and failovers.
import type { StandbyCopy, StandbyRun, StandbyRunVm } from "../../api/schema";
import { text } from "../../text/more";
import { State } from "../../ui/state";
import { type Column, Table } from "../../ui/table";
import { Time, formatDuration } from "../../ui/time";
import { reason } from "../backups/data";

const t = text.recovery;
const c = text.columns;
const RESULT_ICONS: Record<StandbyRun["result"], string> = { running: "underway", passed: "done", failed: "failed", cancelled: "stopped" };

export const seconds = (value: number | string = 0) => (Number(value) < 60 ? `${value} s` : formatDuration(1000 * Number(value)));

/** Counts the VMs that came up, and those that should have. */
export function countUp({ vms = [] }: StandbyRun): [up: number, all: number] {
  return [vms.filter(({ state }) => state === "up").length, vms.filter(({ state }) => state !== "stopped").length];
}

function Timeline({ vm, totalMs }: { vm?: StandbyRunVm; totalMs: number }) {
  if (!vm) return null;
  if (vm.state !== "up") return <span title={vm.message}><State state={vm.state === "waiting" ? "queued" : vm.state} word={vm.state} /></span>;
  const [from = 0, until = 0] = [vm.startedMs, vm.upMs].map((ms) => (100 * Number(ms)) / (totalMs || 1));
  return (
    <span class="timeline" aria-hidden="true">
      <span style={{ left: `${from}%`, width: `${until - from}%` }} />
    </span>
  );
}

/** With a run, the table shows how each VM did in it, in the order in which they came up. */
export function Copies({ name, copies, run }: { name: string; copies: StandbyCopy[]; run?: StandbyRun }) {
  const inRun = ({ vm }: StandbyCopy) => run?.vms?.find((other) => other.vm === vm);
  const upMs = (copy: StandbyCopy) => Number(inRun(copy)?.upMs ?? Infinity);
  const age = ({ ageSeconds, overdue, message }: StandbyCopy) => (
    <span title={message}>
      <State state={overdue ? "warning" : "done"} word={ageSeconds === undefined ? t.noCopy : seconds(ageSeconds)} /> <span class="reason wide">{reason(message)}</span>
    </span>
  );
  const columns: Column<StandbyCopy>[] = [
    { id: "name", name: c.name, sortKey: ({ vm = "" }) => vm, cell: ({ vm }) => vm },
    { id: "age", name: t.age, share: 2, descending: true, sortKey: ({ ageSeconds }) => Number(ageSeconds ?? Infinity), cell: age },
    { id: "after", name: t.after, wide: true, cell: ({ after = [] }) => after.join(", ") },
    { id: "check", name: t.check, share: 1.2, wide: true, cell: ({ check }) => check || t.noCheck },
  ];
  const results: Column<StandbyCopy>[] = [
    { id: "timeline", name: t.timeline, share: 1.5, wide: true, cell: (copy) => <Timeline vm={inRun(copy)} totalMs={Number(run?.recoveryMs ?? 0)} /> },
    { id: "up", name: t.up, number: true, sortKey: upMs, cell: (copy) => upMs(copy) < Infinity && formatDuration(upMs(copy)) },
  ];
  return <Table name={name} columns={run ? [...columns, ...results] : columns} rows={copies} id={({ vm = "" }) => vm} order={run ? "up" : "name"} empty={null} secondary />;
}

const RUN_COLUMNS: Column<StandbyRun>[] = [
  { id: "when", name: t.when, cell: ({ begunAt }) => <Time at={begunAt} /> },
  { id: "kind", name: t.kind, cell: ({ kind }) => kind },
  { id: "vms", name: t.vmsUp, wide: true, cell: (run) => t.of(...countUp(run)) },
  { id: "took", name: t.took, wide: true, cell: ({ recoveryMs }) => recoveryMs && formatDuration(Number(recoveryMs)) },
  { id: "result", name: t.result, share: 3, cell: ({ result, findings = [] }) => <span title={findings.join("\n")}><State state={RESULT_ICONS[result]} word={result} /> <span class="reason wide">{result === "failed" && findings[0]}</span></span> },
];

export const Runs = ({ runs }: { runs: StandbyRun[] }) => <Table name={t.runs} columns={RUN_COLUMNS} rows={runs} id={({ number }) => String(number)} empty={<p>{t.noRuns}</p>} secondary />;
