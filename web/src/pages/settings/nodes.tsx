// The cluster's nodes: role, replication lag and reachability.
import { change, question } from "../../api/call";
import type { Node, TransferLeaderResponse } from "../../api/schema";
import { may } from "../../api/session";
import { useCell } from "../../live/cell";
import { cluster } from "../../live/known";
import { to } from "../../nav/route";
import { say } from "../../shell/notice";
import { text } from "../../text/more";
import { Act } from "../../ui/act";
import { Command, novacron } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import { State } from "../../ui/state";
import { type Column, Table } from "../../ui/table";
import { span } from "../../ui/time";
import { count, percent } from "../../ui/units";
import { silentNodes } from "../overview/problems";

const t = text.nodes;

function lead({ name = "" }: Node): void {
  openDialog(
    <Act
      title={t.leadTitle(name)}
      verb={t.lead}
      command={() => novacron("cluster transfer-leader", [name])}
      run={async () => {
        const { leader } = await question<TransferLeaderResponse>("/v1/cluster:transferLeader", { node: name });
        say(t.leads(leader ?? name));
      }}
    >
      <p>{t.leadEffect}</p>
    </Act>,
  );
}

function remove({ name = "" }: Node): void {
  openDialog(
    <Act title={t.removeTitle(name)} verb={t.remove} danger confirm={name} command={() => novacron("cluster remove", [name])} run={() => change("DELETE", to`/v1/cluster/nodes/${name}`)}>
      <p>{t.removeEffect}</p>
    </Act>,
  );
}

const silent = (node: Node) => silentNodes(cluster.get()).includes(node);

const COLUMNS: Column<Node>[] = [
  { id: "name", name: text.columns.name, by: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text.columns.state, share: 1.3, cell: (row) => (silent(row) ? <State state="silent" word={row.silentMs && t.silent(span(Number(row.silentMs)))} /> : <State state={row.role} />) },
  { id: "behind", name: t.behind, number: true, wide: true, cell: ({ behind }) => (behind === undefined ? "–" : count(behind)) },
  { id: "disk", name: text.overview.disk, number: true, share: 0.7, wide: true, cell: ({ diskUsedPercent }) => percent(diskUsedPercent ?? 0, 100) },
  { id: "address", name: t.address, share: 1.5, wide: true, cell: ({ apiAddress }) => apiAddress },
  { id: "version", name: t.version, share: 0.7, wide: true, cell: ({ version }) => version },
  {
    id: "actions",
    name: text.operations.actions,
    share: 1.6,
    cell: (row) =>
      may("admin", "cluster") && (
        <span class="actions">
          {row.role === "voter" && !silent(row) && (
            <button type="button" class="small" onClick={() => lead(row)}>
              {t.lead}
            </button>
          )}
          {row.role !== "leader" && (
            <button type="button" class="small danger-text" onClick={() => remove(row)}>
              {t.remove}
            </button>
          )}
        </span>
      ),
  },
];

export function Nodes() {
  const known = useCell(cluster);
  const untaken = (known?.nodes ?? []).flatMap((node) => Object.entries(node.hostsNotTakenUp ?? {}).map(([host, why]) => t.notTakenUp(node.name ?? "", host, why)));
  return (
    <>
      <p class="hint">{known?.fromLeader ? t.losable(known.losable ?? 0) : t.leaderless}</p>
      {untaken.map((line) => (
        <p key={line} class="message">
          {line}
        </p>
      ))}
      <Table name={text.settings.parts.nodes} columns={COLUMNS} rows={known?.nodes ?? []} id={({ id = "" }) => id} order="name" />
      <Command line={novacron("cluster status")} />
      <p class="hint">
        {t.backup} <a href="/access">{t.join}</a>
      </p>
      <Command line={novacron("cluster backup", [], { out: "novacron.backup" })} />
    </>
  );
}
