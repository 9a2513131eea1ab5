// The devices that a host offers to guests.
import { post } from "../../api/call";
import type { Host, HostDevice, ListHostDevicesResponse } from "../../api/schema";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { ActionDialog } from "../../ui/action-dialog";
import { AdminButton } from "../../ui/admin-button";
import { Command, novacron } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import { useFetch } from "../../ui/fetch";
import { formatMessage } from "../../ui/message";
import { type Column, Table } from "../../ui/table";

const t = text.hostDevices;

const path = (host: string) => urlPath`/v1/hosts/${host}/devices`;

function markCleaned(host: string, { address, usedBy = "" }: HostDevice, done: () => void): void {
  const run = async () => {
    await post(`${path(host)}:markCleaned`, { address });
    // The host keeps the mark, so there is no event.
    done();
  };
  openDialog(
    <ActionDialog title={t.cleanedTitle(address)} verb={t.cleaned} danger confirm={address} command={() => novacron("host devices", [host], { cleaned: address })} run={run}>
      <p>{t.cleanedEffect(usedBy)}</p>
    </ActionDialog>,
  );
}

const stateOf = ({ vm, problem, usedBy }: HostDevice) => vm || formatMessage(problem) || (usedBy ? t.usedBy(usedBy) : t.free);

const columns = (host: string, done: () => void): Column<HostDevice>[] => [
  { id: "address", name: text.columns.address, sortKey: ({ address }) => address, cell: ({ address }) => address },
  { id: "kind", name: t.kind, wide: true, cell: ({ kind }) => kind },
  { id: "description", name: t.description, share: 2, wide: true, cell: ({ description, id }) => description || id },
  { id: "state", name: text.columns.state, share: 2, cell: (row) => <span title={stateOf(row)}>{stateOf(row)}</span> },
  { id: "actions", name: text.operations.actions, cell: (row) => row.usedBy && !row.vm && <AdminButton label={t.cleaned} act={() => markCleaned(host, row, done)} /> },
];

export function Devices({ host }: { host: Host }) {
  // Most drivers have no devices, and refuse the call.
  const { value, refetch } = useFetch<ListHostDevicesResponse>(host.status === "ready" ? path(host.name) : undefined, { showsError: true });
  const offered = value?.devices?.filter(({ kind }) => kind) ?? [];
  if (!offered.length) return null;

  return (
    <section>
      <h2>{t.title}</h2>
      <Table secondary name={t.title} columns={columns(host.name, refetch)} rows={offered} id={({ address }) => address} order="address" />
      <Command line={novacron("host devices", [host.name])} />
    </section>
  );
}
