// The policies for backups, replicas and scheduled snapshots.
import { PERIODS, deletePolicy, interval, setPolicy, setReplicaPolicy } from "../../act/backup-policy";
import type { BackupPolicy } from "../../api/schema";
import { text } from "../../text/more";
import { AdminButton } from "../../ui/admin-button";
import { Command, novacron } from "../../ui/command";
import { Labels } from "../../ui/facts";
import { ActionGroup } from "../../ui/outdated";
import { type Column, Table } from "../../ui/table";
import { count } from "../../ui/units";
import type { Setup } from "./data";

const t = text.backupPolicies;
const TITLE = text.backups.parts.policies;

/** A text that may not fit into its cell. */
const titled = (parts: unknown[]) => {
  const joined = parts.filter(Boolean).join(", ");
  return <span title={joined}>{joined}</span>;
};

const columns = (setup: Setup): Column<BackupPolicy>[] => [
  { id: "name", name: text.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "applies", name: text.policies.applies, share: 1.6, wide: true, cell: ({ project, labels }) => <>{project || (!labels && text.policies.all)} <Labels labels={labels} /></> },
  { id: "vms", name: text.backups.parts.vms, number: true, share: 0.5, wide: true, sortKey: ({ vms = 0 }) => Number(vms), cell: ({ vms }) => count(vms) },
  { id: "target", name: t.target, share: 1.2, cell: ({ store, copyTo, replica }) => titled([store || (replica ? text.replicas.one : text.snapshots.title).toLowerCase(), copyTo]) },
  { id: "schedule", name: t.schedule, share: 1.6, wide: true, cell: ({ paused, everySeconds, hours }) => titled([paused && t.paused, t.everyShort(interval(everySeconds)), hours]) },
  { id: "keep", name: t.keeps, share: 2, wide: true, cell: ({ keep = {}, replica }) => !replica && titled(PERIODS.map((period) => keep[period] && `${keep[period]} ${t.keep[period].toLowerCase()}`)) },
  { id: "tested", name: t.tested, share: 0.8, wide: true, cell: ({ store, testEverySeconds }) => (testEverySeconds ? t.everyShort(interval(testEverySeconds)) : store && text.backups.never) },
  {
    id: "actions",
    name: text.operations.actions,
    share: 1.3,
    cell: (policy) => (
      <span class="actions">
        <AdminButton label={text.vm.change} act={() => setPolicy(setup, policy)} />
        <AdminButton label={text.form.delete} danger act={() => deletePolicy(policy)} />
      </span>
    ),
  },
];

export const Policies = ({ setup }: { setup: Setup }) => (
  <section>
    <header>
      <h2>{TITLE}</h2>
      {setup.stores && setup.policies && (
        <ActionGroup>
          <AdminButton label={t.add} act={() => setPolicy(setup)} />
          <AdminButton label={text.replicas.addPolicy} act={() => setReplicaPolicy()} />
        </ActionGroup>
      )}
    </header>
    <Table name={TITLE} columns={columns(setup)} rows={setup.policies ?? []} id={({ name = "" }) => name} order="name" empty={<p>{setup.policies ? t.none : text.vms.loading}</p>} />
    <Command line={novacron("backup-policy list")} />
  </section>
);
