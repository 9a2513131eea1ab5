// External addresses, and the pools that they are from.
import { createAddress, deleteAddress, deletePool, moveAddress, setPool } from "../../act/address";
import type { Address, AddressPool } from "../../api/schema";
import { hasRole } from "../../api/session";
import { urlPath, useQuery } from "../../nav/route";
import { text } from "../../text/more";
import { AdminButton } from "../../ui/admin-button";
import { Command, allProjects, novacron } from "../../ui/command";
import { Labels } from "../../ui/facts";
import { Filter } from "../../ui/filter";
import { ActionGroup } from "../../ui/outdated";
import { type Names, selector } from "../../ui/selector";
import { type Column, Table } from "../../ui/table";
import { count } from "../../ui/units";
import { matchesFilter, parse } from "../vms/filter";
import { keyOf } from "../vms/matching";
import { useAddresses, usePools } from "./data";
import { Head } from "./head";

const t = text.addresses;
const c = text.columns;
const TITLE = text.networks.parts.addresses;
const NAMES: Names = { project: "project", name: "name", pool: "pool", vm: "vm" };

const COLUMNS: Column<Address>[] = [
  { id: "name", name: c.name, sortKey: ({ name }) => name, cell: ({ name }) => name },
  { id: "ip", name: t.ip, share: 1.2, sortKey: ({ ip }) => ip, cell: ({ ip }) => ip },
  { id: "vm", name: t.vm, share: 1.4, wide: true, sortKey: ({ vm = "" }) => vm, cell: ({ project, vm }) => vm && <a href={urlPath`/vms/${project}/${vm}/network`}>{vm}</a> },
  { id: "project", name: c.project, wide: true, sortKey: ({ project }) => project, cell: ({ project }) => project },
  { id: "pool", name: t.pool, wide: true, sortKey: ({ pool }) => pool, cell: ({ pool }) => pool },
  {
    id: "actions",
    name: text.operations.actions,
    cell: (address) =>
      hasRole("operator") && (
        <span class="actions">
          <button type="button" class="small" onClick={() => moveAddress(address)}>
            {t.move}
          </button>
          <button type="button" class="small danger-text" onClick={() => deleteAddress(address)}>
            {text.form.delete}
          </button>
        </span>
      ),
  },
];

export function Addresses() {
  const all = useAddresses();
  const pools = usePools();
  const parts = parse(useQuery("q"));
  const rows = (all ?? []).filter(({ name, ip, vm, project, pool }) => matchesFilter(parts, { words: [name, ip, vm, project, pool].join(" "), fields: { project, name, pool, vm } }));
  const selected = selector(parts, NAMES, all ?? [], rows);
  const actions = hasRole("operator") && pools && (
    <button type="button" class="main" data-key="c" disabled={!pools.length} title={pools.length ? undefined : t.needsPool} onClick={() => createAddress()}>
      {t.add}
    </button>
  );
  return (
    <>
      <Head tab="addresses" about={t.what} actions={actions} />
      <div class="toolbar">
        <Filter label={t.filter} />
        {selected !== undefined && <Command line={novacron(allProjects("address list"), [], { selector: selected })} />}
      </div>
      <Table name={TITLE} columns={COLUMNS} rows={rows} id={keyOf} order="name" empty={<p>{!all ? text.vms.loading : all.length ? text.vms.none : t.none}</p>} />
      {pools && <Pools pools={pools} />}
    </>
  );
}

const toNumber = (ipv4: string) => ipv4.split(".").reduce((sum, byte) => sum * 256 + Number(byte), 0);
const quotaLabels = ({ quotas = {} }: AddressPool) => Object.fromEntries(Object.entries(quotas).map(([project, quota]) => [project, String(quota)]));

const POOL_COLUMNS: Column<AddressPool>[] = [
  { id: "name", name: c.name, sortKey: ({ name }) => name, cell: ({ name }) => name },
  { id: "range", name: t.range, share: 2, sortKey: ({ first }) => first, cell: ({ first, last }) => t.rangeOf(first, last) },
  { id: "used", name: t.used, share: 0.6, number: true, wide: true, cell: ({ used, first, last }) => text.overview.of(count(used), count(toNumber(last) - toNumber(first) + 1)) },
  { id: "quotas", name: t.quotas, share: 2, wide: true, cell: (pool) => <Labels labels={quotaLabels(pool)} /> },
  {
    id: "actions",
    name: text.operations.actions,
    cell: (pool) =>
      hasRole("admin", "cluster") && (
        <span class="actions">
          <button type="button" class="small" onClick={() => setPool(pool)}>
            {text.vm.change}
          </button>
          <button type="button" class="small danger-text" disabled={Boolean(pool.used)} title={pool.used ? t.poolInUse : undefined} onClick={() => deletePool(pool)}>
            {text.form.delete}
          </button>
        </span>
      ),
  },
];

const Pools = ({ pools }: { pools: AddressPool[] }) => (
  <section>
    <header>
      <h2>{t.pools}</h2>
      <ActionGroup>
        <AdminButton label={t.addPool} act={() => setPool()} />
      </ActionGroup>
    </header>
    <Table secondary name={t.pools} columns={POOL_COLUMNS} rows={pools} id={({ name }) => name} order="name" empty={<p>{t.noPools}</p>} />
    <Command line={novacron("address pool list")} />
  </section>
);
