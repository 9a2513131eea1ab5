// Migration policies: how the VMs of a project or with a label are migrated.
import { change } from "../../api/call";
import type { ListMigrationPoliciesResponse, MigrationPolicy } from "../../api/schema";
import { hasRole } from "../../api/session";
import { edit } from "../../edit/dialog";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { ActionDialog } from "../../ui/action-dialog";
import { useFetch } from "../../ui/fetch";
import { Command, novacron } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import { Labels } from "../../ui/facts";
import { Heading } from "../../ui/heading";
import { type Column, Table } from "../../ui/table";
import { SettingsTabs } from "../settings/page";

const t = text.policies;

const set = (policy?: MigrationPolicy) => edit({ kind: "migration-policy", object: policy, title: policy ? t.change(policy.name ?? "") : t.add });

function remove({ name = "" }: MigrationPolicy): void {
  openDialog(
    <ActionDialog title={t.delete(name)} verb={text.form.delete} danger confirm={name} command={() => novacron("migration-policy delete", [name])} run={() => change("DELETE", urlPath`/v1/migration-policies/${name}`)}>
      <p>{t.deleteEffect}</p>
    </ActionDialog>,
  );
}

const COLUMNS: Column<MigrationPolicy>[] = [
  { id: "name", name: text.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "applies", name: t.applies, share: 1.8, cell: ({ project, labels }) => <>{project || t.all} <Labels labels={labels} /></> },
  { id: "bandwidth", name: t.bandwidth, number: true, wide: true, cell: ({ bandwidthMibPerSecond }) => bandwidthMibPerSecond || t.unlimited },
  { id: "downtime", name: t.downtime, number: true, wide: true, cell: ({ downtimeMs }) => downtimeMs || 300 },
  {
    id: "actions",
    name: text.operations.actions,
    cell: (policy) =>
      hasRole("admin", "cluster") && (
        <span class="actions">
          <button type="button" class="small" onClick={() => set(policy)}>
            {text.vm.change}
          </button>
          <button type="button" class="small danger-text" onClick={() => remove(policy)}>
            {text.form.delete}
          </button>
        </span>
      ),
  },
];

export function Policies() {
  const { value } = useFetch<ListMigrationPoliciesResponse>("/v1/migration-policies?page.pageSize=1000", { kinds: ["migration policy"] });
  return (
    <>
      <Heading
        title={text.pages.policies ?? ""}
        actions={
          hasRole("admin", "cluster") && (
            <button type="button" class="main" data-key="c" onClick={() => set()}>
              {t.add}
            </button>
          )
        }
      >
        {t.what}
      </Heading>
      <SettingsTabs current="policies" />
      <Table name={text.pages.policies ?? ""} columns={COLUMNS} rows={value?.migrationPolicies ?? []} id={({ name = "" }) => name} order="name" empty={value && <p>{t.none}</p>} />
      <Command line={novacron("migration-policy list")} />
    </>
  );
}
