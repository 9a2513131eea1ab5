// All volumes, with the VM to which each is attached.
import { attach, changeVolume, createVolume, deleteVolume, detach, renameVolume } from "../../act/disk";
import { moveVolume } from "../../act/move";
import type { ListVolumesResponse, Volume } from "../../api/schema";
import { hasRole } from "../../api/session";
import { hosts, vms } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { urlPath, useQuery } from "../../nav/route";
import { text } from "../../text/more";
import { type Point, openDialog } from "../../ui/dialog";
import { useFetch } from "../../ui/fetch";
import { Command, allProjects, novacron } from "../../ui/command";
import { Filter } from "../../ui/filter";
import { Heading } from "../../ui/heading";
import { Menu, MenuButton } from "../../ui/menu";
import { type Names, selector } from "../../ui/selector";
import { State } from "../../ui/state";
import { type Column, Table } from "../../ui/table";
import { mib } from "../../ui/units";
import { parse, matchesFilter } from "../vms/filter";
import { DeletedVolumes } from "./deleted";
import { VolumeName } from "./name";
import { StorageTabs } from "./tabs";

const t = text.volumes;
const c = text.columns;

const COLUMNS: Column<Volume>[] = [
  { id: "name", name: c.name, share: 2, sortKey: ({ name = "" }) => name, cell: (row) => <VolumeName volume={row} /> },
  { id: "state", name: c.state, share: 1.1, sortKey: ({ state = "" }) => state, cell: ({ state }) => <State state={state} /> },
  { id: "size", name: t.size, number: true, wide: true, share: 0.8, sortKey: ({ sizeMib = 0 }) => sizeMib, cell: ({ sizeMib }) => mib(sizeMib) },
  { id: "vm", name: t.vm, wide: true, sortKey: ({ vm = "" }) => vm, cell: ({ vm, project }) => vm && <a href={urlPath`/vms/${project}/${vm}/hardware`}>{vm}</a> },
  { id: "place", name: t.place, wide: true, sortKey: ({ pool, host }) => pool || host || "", cell: ({ pool, host }) => pool || host },
  { id: "project", name: c.project, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project },
  { id: "actions", name: text.operations.actions, share: 2.6, cell: (volume) => (volume.memoryOf ? <MemoryOf volume={volume} /> : hasRole("operator") && <Actions volume={volume} />) },
];

function openMenu(volume: Volume, at: Point): void {
  const items = [
    { label: text.verbs.rename, act: () => renameVolume(volume) },
    { label: text.moves.volume, act: () => moveVolume(volume) },
  ];
  openDialog(<Menu title={volume.name ?? ""} items={items} at={at} />);
}

/** A volume with a guest's memory has no actions: it is deleted with its snapshot. */
function MemoryOf({ volume: { project, memoryOf = "" } }: { volume: Volume }) {
  return (
    <a href={urlPath`/vms/${project}/${memoryOf.split("/")[0]}/snapshots`} title={t.memoryOf(memoryOf)}>
      {t.showSnapshot}
    </a>
  );
}

function Actions({ volume }: { volume: Volume }) {
  const guests = vms.list().filter(({ project }) => project === volume.project);
  return (
    <span class="actions">
      {volume.vm ? (
        <button type="button" class="small" onClick={() => detach(volume)}>
          {t.detach}
        </button>
      ) : (
        <button type="button" class="small" disabled={!guests.length} onClick={() => attach([volume], guests)}>
          {t.attach}
        </button>
      )}
      <button type="button" class="small" onClick={() => changeVolume(volume)}>
        {text.vm.change}
      </button>
      <button type="button" class="small danger-text" disabled={Boolean(volume.vm)} title={volume.vm ? t.attached : undefined} onClick={() => deleteVolume(volume)}>
        {text.form.delete}
      </button>
      <MenuButton name={volume.name ?? ""} open={(at) => openMenu(volume, at)} />
    </span>
  );
}

const NAMES: Names = { state: "state", vm: "vm", project: "project", host: "host", pool: "pool" };

export function Volumes() {
  const { value } = useFetch<ListVolumesResponse>("/v1/projects/-/volumes?page.pageSize=1000", { kinds: ["volume"] });
  const pools = [...new Set(useRows(hosts).flatMap((host) => host.pools ?? []))].sort();
  const parts = parse(useQuery("q"));
  const rows = (value?.volumes ?? []).filter((volume) =>
    matchesFilter(parts, {
      words: [volume.name, volume.state, volume.vm, volume.pool || volume.host, volume.project, volume.id].join(" ").toLowerCase(),
      fields: { state: volume.state, vm: volume.vm, project: volume.project, host: volume.host, pool: volume.pool },
    }),
  );
  const selected = selector(parts, NAMES, value?.volumes ?? [], rows);
  return (
    <>
      <Heading
        title={text.pages.volumes ?? ""}
        actions={
          hasRole("operator") && (
            <button type="button" class="main" data-key="c" onClick={() => createVolume(pools)}>
              {t.add}
            </button>
          )
        }
      >
        {t.what}
      </Heading>
      <StorageTabs current="volumes" />
      <div class="toolbar">
        <Filter label={t.filter} />
        {selected !== undefined && <Command line={novacron(allProjects("volume list"), [], { selector: selected })} />}
      </div>
      <Table name={text.pages.volumes ?? ""} columns={COLUMNS} rows={rows} id={({ id = "" }) => id} order="name" empty={value && <p>{value.volumes?.length ? text.vms.none : t.none}</p>} />
      <DeletedVolumes />
    </>
  );
}
