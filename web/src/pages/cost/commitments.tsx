// Commitments at providers, with their use and their end.
import { change } from "../../api/call";
import type { Commitment, Provider } from "../../api/schema";
import type { Codec } from "../../edit/codec";
import { edit } from "../../edit/dialog";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { ActionDialog } from "../../ui/action-dialog";
import { AdminButton } from "../../ui/admin-button";
import { novacron } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import { ActionGroup } from "../../ui/outdated";
import { type Column, Table } from "../../ui/table";
import { Time } from "../../ui/time";
import { count } from "../../ui/units";
import { useList } from "../backups/data";

const t = text.commitments;

const nameOf = ({ provider, region, family }: Commitment) => `${provider}/${region}/${family}`;
const path = (name: string) => `/v1/commitments/${name.split("/").map(encodeURIComponent).join("/")}`;

const DAY: Codec<string> = { field: { format: [/^\d{4}-\d\d-\d\d$/, t.dateFormat] }, show: (time) => time.slice(0, 10), parse: (day) => `${day.trim()}T00:00:00Z` };

function add(providers: Provider[]): void {
  const regions = [...new Set(providers.flatMap(({ tariffs = [] }) => tariffs.map(({ region = "" }) => region)))];
  edit({
    kind: "commitment",
    title: t.add,
    adjust: { region: { suggestions: regions }, family: { format: [/^\w[\w.-]*$/, t.familyHint] }, until: { codec: DAY } },
    initial: { provider: providers[0]?.name ?? "", region: regions[0] ?? "" },
    children: <p>{t.addEffect}</p>,
  });
}

const changeTerms = (row: Commitment) => edit({ kind: "commitment", object: row, title: t.changeTitle(nameOf(row)), adjust: { until: { codec: DAY } } });

const remove = (name: string) =>
  openDialog(
    <ActionDialog title={t.removeTitle(name)} verb={text.prices.remove} danger command={() => novacron("commitment remove", [name])} run={() => change("DELETE", path(name))}>
      <p>{t.removeEffect}</p>
    </ActionDialog>,
  );

const COLUMNS: Column<Commitment>[] = [
  { id: "name", name: t.family, share: 2, sortKey: nameOf, cell: (row) => <a href={urlPath`/providers/${row.provider}`}>{nameOf(row)}</a> },
  { id: "used", name: t.used, number: true, cell: ({ usedVcpus, vcpus }) => text.overview.of(count(usedVcpus), count(vcpus)) },
  { id: "ends", name: t.ends, wide: true, sortKey: ({ until }) => until, cell: ({ until }) => <Time at={until} /> },
  {
    id: "actions",
    name: text.operations.actions,
    share: 1.2,
    cell: (row) => (
      <>
        <AdminButton danger label={text.prices.remove} act={() => remove(nameOf(row))} />
        <AdminButton label={text.vm.change} act={() => changeTerms(row)} />
      </>
    ),
  },
];

export function Commitments({ providers }: { providers: Provider[] }) {
  const rows = useList<Commitment>("/v1/commitments?page.pageSize=1000", "commitments", ["commitment", "vm"]);
  if (!providers.length || !rows) return null;
  return (
    <section>
      <header>
        <h2>{t.title}</h2>
        <ActionGroup>
          <AdminButton label={t.add} act={() => add(providers)} />
        </ActionGroup>
      </header>
      <p class="hint">{t.what}</p>
      {rows.length > 0 && <Table secondary name={t.title} columns={COLUMNS} rows={rows} id={nameOf} order="name" />}
    </section>
  );
}
