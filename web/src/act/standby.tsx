// Sets and deletes standbys, and begins their runs.
import { change } from "../api/call";
import type { Standby, StandbySpec } from "../api/schema";
import { urlPath } from "../nav/route";
import { fromLines, toLines } from "../pages/create/pairs";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";
import type { FieldSpec } from "../ui/field";
import { toMs } from "../ui/time";
import { interval } from "./backup-policy";

const t = text.recovery;
const path = (project?: string) => urlPath`/v1/projects/${project}/standby`;
const DEFAULTS: StandbySpec = { rpoSeconds: 900, rtoSeconds: 1800, timeoutSeconds: 300 };
const lines = (typed = "") => toLines(fromLines(typed)).split("\n");

const time = (name: string, label: string, seconds?: number, hint?: string): FieldSpec => ({ name, label, hint, required: true, value: interval(seconds), format: [/^[1-9]\d*[smhd]$/, text.backupPolicies.noInterval] });

const fields = (spec: StandbySpec, project?: string): FieldSpec[] => [
  ...(project ? [] : [{ name: "project", label: text.columns.project, required: true }]),
  { name: "to", label: t.to, hint: t.toHint, value: spec.to, required: true },
  time("rpoSeconds", t.rpo, spec.rpoSeconds, t.rpoHint),
  time("rtoSeconds", t.rto, spec.rtoSeconds, t.rtoHint),
  { name: "check", label: t.allCheck, hint: t.checkHint, value: spec.check },
  { name: "checks", label: t.checks, hint: t.checksHint, kind: "area", value: toLines(spec.checks) },
  time("timeoutSeconds", t.timeout, spec.timeoutSeconds),
  { name: "rehearsals", label: t.rehearsals, hint: t.rehearsalsHint, value: spec.rehearsals },
  { name: "timeZone", label: text.backupPolicies.timeZone, value: spec.timeZone },
  { name: "witness", label: t.witness, hint: t.witnessHint, value: spec.witness },
  { name: "networks", label: t.networks, hint: t.networksHint, kind: "area", value: toLines(spec.remote?.networks), path: "remote.networks" },
];

const toSpec = (before: StandbySpec, v: Values): StandbySpec => ({
  ...before,
  to: v.to,
  remote: { ...before.remote, networks: fromLines(v.networks) },
  rpoSeconds: toMs(v.rpoSeconds ?? "") / 1000,
  rtoSeconds: toMs(v.rtoSeconds ?? "") / 1000,
  timeoutSeconds: toMs(v.timeoutSeconds ?? "") / 1000,
  check: v.check,
  checks: fromLines(v.checks),
  rehearsals: v.rehearsals,
  timeZone: v.timeZone,
  witness: v.witness,
  leaseSeconds: v.witness ? before.leaseSeconds : undefined,
});

/** The command resets omitted options to their defaults, so it has them all. */
const setCommand = (project: string | undefined, { remote, bandwidthMibPerSecond, leaseSeconds }: StandbySpec, v: Values) =>
  novacron("standby set", [project], {
    to: v.to,
    rpo: v.rpoSeconds,
    rto: v.rtoSeconds,
    check: [v.check ?? "", ...lines(v.checks)],
    "check-timeout": v.timeoutSeconds,
    rehearse: v.rehearsals,
    "time-zone": v.rehearsals && v.timeZone,
    witness: v.witness,
    lease: v.witness && interval(leaseSeconds),
    "map-network": lines(v.networks),
    "map-pool": toLines(remote?.pools).split("\n"),
    keep: remote?.keepSeconds === 0 ? 0 : interval(remote?.keepSeconds),
    bandwidth: bandwidthMibPerSecond || undefined,
  });

/** Opens the dialog to change a standby, or to create one. */
export function setStandby({ project, outbound, inbound }: Partial<Standby> = {}): void {
  const spec = outbound?.spec ?? inbound?.spec ?? DEFAULTS;
  openDialog(
    <ActionDialog
      title={project && outbound ? t.changeTitle(project) : t.add}
      verb={text.form.save}
      large
      fields={fields(spec, project)}
      command={(values) => setCommand(project ?? values.project, spec, values)}
      run={(values) => change("PUT", path(project ?? values.project), { spec: toSpec(spec, values) })}
    >
      <p>{t.setEffect}</p>
    </ActionDialog>,
  );
}

export function rehearse({ project = "" }: Standby): void {
  openDialog(
    <ActionDialog title={t.rehearseTitle(project)} verb={t.rehearse} command={() => novacron("standby rehearse", [project])} run={() => change("POST", `${path(project)}:rehearse`)}>
      <p>{t.rehearseEffect}</p>
    </ActionDialog>,
  );
}

export function switchOver({ project = "", outbound }: Standby): void {
  const site = outbound?.cluster ?? "";
  openDialog(
    <ActionDialog title={`${t.switchOver(site)}?`} verb={t.switchOver(site)} danger confirm={site} command={() => novacron("standby switchover", [project])} run={() => change("POST", `${path(project)}:switchOver`)}>
      <p>{t.switchOverEffect(outbound?.copies?.length ?? 0, site)}</p>
    </ActionDialog>,
  );
}

export function failOver({ project = "", inbound }: Standby, loss: string): void {
  const site = inbound?.cluster ?? "";
  openDialog(
    <ActionDialog title={t.failOverTitle(site)} verb={t.failOver} danger confirm={site} command={() => novacron("standby failover", [project], { "source-is-off": true })} run={() => change("POST", `${path(project)}:failOver`, { sourceIsOff: true })}>
      <p>{t.failOverEffect(site, loss)}</p>
    </ActionDialog>,
  );
}

export function cancelRun({ project = "" }: Standby): void {
  openDialog(<ActionDialog title={t.cancelTitle(project)} verb={t.cancel} dismiss={t.dismiss} command={() => novacron("standby cancel", [project])} run={() => change("POST", `${path(project)}:cancel`)} />);
}

export function deleteStandby({ project = "" }: Standby): void {
  openDialog(
    <ActionDialog title={t.deleteTitle(project)} verb={text.form.delete} danger confirm={project} command={() => novacron("standby delete", [project])} run={() => change("DELETE", path(project))}>
      <p>{t.deleteEffect}</p>
    </ActionDialog>,
  );
}
