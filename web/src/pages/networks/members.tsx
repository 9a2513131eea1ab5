// A table of VMs with their addresses, a row for each NIC on a network that spans hosts.
import type { NicAddress, Vm } from "../../api/schema";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { Labels } from "../../ui/facts";
import { HostName } from "../../ui/host-name";
import { State, vmState } from "../../ui/state";
import { type Column, Table } from "../../ui/table";
import { networkPage } from "./data";

const t = text.networks;
const c = text.columns;

export interface Member {
  vm: Vm;
  /** The NIC's position in the spec, from 0. */
  nic: number;
  /** Absent on a VLAN. */
  address?: NicAddress;
}

/** The VM's NICs on networks that span hosts. */
export const membersOf = (vm: Vm): Member[] => (vm.nicAddresses ?? []).map((address) => ({ vm, nic: address.nic ?? 0, address }));

const link = ({ vm }: Member) => <a href={urlPath`/vms/${vm.project}/${vm.name}/hardware`}>{vm.name}</a>;

const COLUMNS: Column<Member>[] = [
  { id: "name", name: c.name, share: 1.5, sortKey: ({ vm }) => vm.name, cell: link },
  { id: "state", name: c.state, wide: true, sortKey: ({ vm }) => vmState(vm), cell: ({ vm }) => <State state={vmState(vm)} /> },
  { id: "project", name: c.project, wide: true, sortKey: ({ vm }) => vm.project, cell: ({ vm }) => vm.project },
  { id: "network", name: t.network, sortKey: ({ address }) => address?.network ?? "", cell: ({ vm, address }) => <a href={networkPage(vm.project, address?.network)}>{address?.network}</a> },
  { id: "ipv4", name: t.ipv4, share: 1.2, sortKey: ({ address }) => address?.ipv4 ?? "", cell: ({ address }) => address?.ipv4 },
  { id: "ipv6", name: t.ipv6, share: 2.4, wide: true, cell: ({ address }) => <span title={address?.ipv6}>{address?.ipv6}</span> },
  { id: "mac", name: t.mac, share: 1.4, wide: true, cell: ({ vm, nic }) => vm.macs?.[nic] },
  { id: "host", name: c.host, wide: true, sortKey: ({ vm }) => vm.host ?? "", cell: ({ vm }) => vm.host && <HostName name={vm.host} /> },
  { id: "labels", name: c.labels, share: 2, wide: true, cell: ({ vm }) => <Labels labels={vm.spec.labels} /> },
];

const only = (ids: string) => COLUMNS.filter(({ id }) => ids.split(" ").includes(id));
const LAYOUTS = { network: only("name state ipv4 ipv6 mac host"), vlan: only("name state mac host labels"), open: only("name state project network ipv4 labels") };

export const Members = ({ name, layout, rows, empty }: { name: string; layout: keyof typeof LAYOUTS; rows: Member[]; empty: string }) => (
  <Table name={name} columns={LAYOUTS[layout]} rows={rows} id={({ vm, nic }) => `${vm.id} ${nic}`} order="name" empty={<p>{empty}</p>} />
);
