// Storage pools: how full each is, which hosts reach it, and how many VMs keep their disks there.
import type { ListPoolsResponse, Pool } from "../../api/schema";
import { vms } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { useFetch } from "../../ui/fetch";
import { Command, novacron } from "../../ui/command";
import { Heading } from "../../ui/heading";
import { Bar } from "../../ui/meter";
import { type Column, Table } from "../../ui/table";
import { mib, percent } from "../../ui/units";
import { StorageTabs } from "../volumes/tabs";

const t = text.pools;

/** The used share of a pool; `undefined` until a host has measured it. */
const used = ({ sizeMib = "0", freeMib }: Pool) => (freeMib === undefined || !Number(sizeMib) ? undefined : 1 - Number(freeMib) / Number(sizeMib));

const Used = ({ share }: { share?: number }) =>
  share === undefined ? (
    <>–</>
  ) : (
    <span class="full-of">
      <Bar share={share} />
      <span>{percent(share, 1)}</span>
    </span>
  );

const columns = (guests: Map<string, number>): Column<Pool>[] => [
  { id: "name", name: text.columns.name, share: 1.4, sortKey: ({ name }) => name, cell: ({ name }) => name },
  { id: "kind", name: t.kind, sortKey: ({ kind = "" }) => kind, cell: ({ kind = "", silentFor }) => (silentFor?.length ? <span class="reason">{t.silent(silentFor)}</span> : (t.kinds[kind] ?? kind)) },
  { id: "used", name: t.used, sortKey: (pool) => used(pool) ?? 0, cell: (pool) => <Used share={used(pool)} /> },
  { id: "free", name: t.free, number: true, sortKey: ({ freeMib = "0" }) => Number(freeMib), cell: ({ freeMib }) => (freeMib ? mib(freeMib) : "–") },
  { id: "size", name: t.size, number: true, wide: true, sortKey: ({ sizeMib = "0" }) => Number(sizeMib), cell: ({ sizeMib }) => (sizeMib ? mib(sizeMib) : "–") },
  { id: "booked", name: t.allocated, number: true, wide: true, sortKey: ({ bookedMib = "0" }) => Number(bookedMib), cell: ({ bookedMib }) => <span title={t.allocatedHint}>{mib(bookedMib)}</span> },
  { id: "vms", name: text.pages.vms ?? "", number: true, share: 0.6, sortKey: ({ name }) => guests.get(name) ?? 0, cell: ({ name }) => guests.get(name) ?? 0 },
  {
    id: "hosts",
    name: t.reached,
    share: 3,
    wide: true,
    sortKey: ({ hosts = [] }) => hosts.length,
    cell: ({ hosts = [] }) => (
      <span class="reason" title={hosts.join(", ")}>
        {t.hosts(hosts.length)}{" "}
        {hosts.map((host) => (
          <a key={host} href={urlPath`/hosts/${host}`}>
            {host}{" "}
          </a>
        ))}
      </span>
    ),
  },
];

export function Pools() {
  const { value } = useFetch<ListPoolsResponse>("/v1/pools?page.pageSize=1000", { kinds: ["pool", "host", "volume", "vm"], minIntervalMs: 5000 });
  const guests = new Map<string, number>();
  for (const { spec } of useRows(vms)) if (spec.pool) guests.set(spec.pool, (guests.get(spec.pool) ?? 0) + 1);
  return (
    <>
      <Heading title={text.pages.pools ?? ""}>{t.what}</Heading>
      <StorageTabs current="pools" />
      <Table name={text.pages.pools ?? ""} columns={columns(guests)} rows={value?.pools ?? []} id={({ id }) => id} order="name" empty={value && <p>{t.none}</p>} />
      <Command line={novacron("pool list")} />
    </>
  );
}
