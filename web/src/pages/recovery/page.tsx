// The page Recovery: what a project's standby promises, its copies, and its rehearsals.
import { cancelRun, confirmStandby, deleteStandby, failOver, rehearse, setStandby, switchOver } from "../../act/standby";
import type { Standby, StandbySide } from "../../api/schema";
import { hasRole, seesCluster } from "../../api/session";
import type { PageProps } from "../../nav/pages";
import { text } from "../../text/more";
import { Command, novacron } from "../../ui/command";
import { Heading } from "../../ui/heading";
import { ActionGroup } from "../../ui/outdated";
import { StateIcon } from "../../ui/state";
import { Tabs } from "../../ui/tabs";
import { ago, formatDuration } from "../../ui/time";
import { reason, useList } from "../backups/data";
import { Tasks } from "../backups/tasks";
import { lastRehearsal } from "../overview/findings";
import { FromBackups } from "./backups";
import { Copies, Runs, countUp, seconds } from "./tables";

const t = text.recovery;
const TITLE = text.pages.recovery ?? "";
/** Copies age without events. */
const POLL_MS = 5000;
/** A source sends its plan every 10 s. */
const SILENT_MS = 45_000;

const copiesOf = (side?: StandbySide) => side?.copies ?? [];
const oldest = (side?: StandbySide) => seconds(Math.max(0, ...copiesOf(side).map(({ ageSeconds = 0 }) => Number(ageSeconds))));

export function Recovery({ names: [project] }: PageProps) {
  const all = useList<Standby>("/v1/standbys?page.pageSize=1000", "standbys", ["standby"], POLL_MS);
  const standby = all?.find((row) => row.project === project) ?? all?.[0];
  const add = hasRole("operator") && <button type="button" onClick={() => setStandby()}>{t.add}</button>;
  if (!all || !standby) {
    return (
      <>
        <Heading title={all ? t.none : TITLE} actions={all && add}>{all ? <p>{t.what} {t.needsProvider} {hasRole("admin", "cluster") && <a href="/providers">{t.openProviders}</a>}</p> : text.footer.connecting}</Heading>
        <Command line={novacron("standby list")} />
        {seesCluster() && <FromBackups />}
      </>
    );
  }
  const [title, sign] = headline(standby);
  return (
    <>
      <div class="verdict">
        {sign && <StateIcon state={sign} />}
        <Heading title={title} actions={add}><p>{summary(standby)}</p></Heading>
      </div>
      {all.length > 1 && <Tabs label={TITLE} base="/recovery" current={standby.project ?? ""} tabs={all.map(({ project = "" }) => [project, project])} />}
      <Tasks label={t.label} tasks={problems(standby)} />
      <Inbound of={standby} />
      <Outbound of={standby} />
      {standby.inbound && (
        <section>
          <h2>{t.runs}</h2>
          <Runs runs={standby.runs ?? []} />
        </section>
      )}
      <Command line={novacron("standby get", [standby.project])} />
      {seesCluster() && <FromBackups />}
    </>
  );
}

/** The promise comes from the last rehearsal, not from the objectives. */
function headline(standby: Standby): [title: string, sign?: string] {
  const { project = "", state, inbound, outbound } = standby;
  const [underway, rehearsal, source] = [t.underway[state], lastRehearsal(standby), inbound?.cluster ?? ""];
  const overdue = [...copiesOf(inbound), ...copiesOf(outbound)].filter(({ overdue }) => overdue).length;
  const silentMs = Date.now() - Date.parse(inbound?.heardAt ?? "");
  if (underway) return [underway, "underway"];
  if (copiesOf(inbound).length && silentMs > SILENT_MS) return [t.silent(source, formatDuration(silentMs)), "critical"];
  if (overdue) return [t.overdue(overdue), "warning"];
  if (!copiesOf(inbound).length) return copiesOf(outbound).length ? [t.copied(project, outbound?.cluster ?? ""), "done"] : [t.idle(project)];
  if (!rehearsal) return [t.unproven(project), "warning"];
  return [t.promise(source, ...countUp(rehearsal), formatDuration(Number(rehearsal.recoveryMs ?? 0))), state === "ok" ? "done" : "warning"];
}

function summary(standby: Standby): string {
  const isStandbySite = copiesOf(standby.inbound).length > 0;
  const side = isStandbySite ? standby.inbound : (standby.outbound ?? standby.inbound);
  const rehearsedAt = lastRehearsal(standby)?.begunAt;
  const parts = [
    copiesOf(side).some(({ ageSeconds }) => ageSeconds) && t.loss(oldest(side)),
    t.objectives(seconds(side?.spec.rpoSeconds), seconds(side?.spec.rtoSeconds)),
    side?.spec.witness && standby.state !== "degraded" && t.witnessed(side.spec.witness, seconds(side.spec.leaseSeconds)),
    isStandbySite ? rehearsedAt && t.rehearsed(ago(rehearsedAt)) : standby.outbound && t.reportsThere(standby.outbound.cluster ?? ""),
  ];
  return parts.filter(Boolean).join(" · ");
}

function problems({ state, message, outbound }: Standby) {
  const all = [[t.finding, state === "failing" && message], [t.degraded, state === "degraded" && message], [t.unreachable, outbound?.problem], [t.rolledBack, outbound?.rolledBack]] as const;
  return all.flatMap(([title, why]) => (why ? [{ title, level: "warning" as const, effect: reason(why), actions: null }] : []));
}

const Cancel = ({ of }: { of: Standby }) => <button type="button" onClick={() => cancelRun(of)}>{t.cancel}</button>;
const Delete = ({ of }: { of: Standby }) => <button type="button" onClick={() => deleteStandby(of)}>{text.form.delete}</button>;

function Inbound({ of }: { of: Standby }) {
  const { inbound, outbound, state, runs = [] } = of;
  if (!inbound || (outbound && !copiesOf(inbound).length)) return null;
  const [title, hasCopies] = [t.here(inbound.cluster ?? ""), copiesOf(inbound).length > 0];
  return (
    <section>
      <header>
        <h2>{title}</h2>
        {hasRole("operator") && (
          <ActionGroup>
            {hasCopies && (state === "rehearsal" ? <Cancel of={of} /> : <button type="button" class="primary" onClick={() => rehearse(of)}>{t.rehearse}</button>)}
            {hasCopies && <button type="button" class="danger" onClick={() => failOver(of, oldest(inbound))}>{t.failOver}</button>}
            {!outbound && <Delete of={of} />}
          </ActionGroup>
        )}
      </header>
      <Copies name={title} copies={copiesOf(inbound)} run={runs[0]} />
    </section>
  );
}

function Outbound({ of }: { of: Standby }) {
  const { outbound, state } = of;
  if (!outbound) return null;
  const site = outbound.cluster ?? "";
  return (
    <section>
      <header>
        <h2>{t.there(site)}</h2>
        {hasRole("operator") && (
          <ActionGroup>
            <button type="button" onClick={() => setStandby(of)}>{t.change}</button>
            <Delete of={of} />
            <button type="button" onClick={() => confirmStandby(of)}>{text.standbyConfirmation.verb}</button>
            {copiesOf(outbound).length > 0 && (state === "switchover" ? <Cancel of={of} /> : <button type="button" class="danger" onClick={() => switchOver(of)}>{t.switchOver(site)}</button>)}
          </ActionGroup>
        )}
      </header>
      <Copies name={t.there(site)} copies={copiesOf(outbound)} />
    </section>
  );
}
