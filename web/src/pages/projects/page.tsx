// All projects, with their usage and quota.
import { change } from "../../api/call";
import type { ListProjectsResponse, Project } from "../../api/schema";
import { may } from "../../api/session";
import { to } from "../../nav/route";
import { text } from "../../text/more";
import { Act } from "../../ui/act";
import { useAsked } from "../../ui/asked";
import { Command, novacron } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import { Heading } from "../../ui/heading";
import { type Column, Table } from "../../ui/table";
import { count, mib } from "../../ui/units";

const t = text.projects;

/** Formats a usage, with its limit if there is one. */
const of = (used: string, most?: string) => (most ? text.overview.of(used, most) : used);

const COLUMNS: Column<Project>[] = [
  { id: "name", name: text.columns.name, share: 1.5, by: ({ name = "" }) => name, cell: ({ name }) => <a href={to`/projects/${name}`}>{name}</a> },
  { id: "vms", name: text.pages.vms ?? "", number: true, by: ({ vms = 0 }) => vms, cell: ({ usage, quota }) => of(count(usage?.vms), quota?.vms && count(quota.vms)) },
  { id: "cpus", name: text.columns.cpus, number: true, by: ({ usage }) => Number(usage?.vcpus ?? 0), cell: ({ usage, quota }) => of(count(usage?.vcpus), quota?.vcpus && count(quota.vcpus)) },
  { id: "memory", name: text.columns.memory, number: true, wide: true, by: ({ usage }) => Number(usage?.memoryMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.memoryMib), quota?.memoryMib && mib(quota.memoryMib)) },
  { id: "disk", name: text.overview.disk, number: true, wide: true, by: ({ usage }) => Number(usage?.diskMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.diskMib), quota?.diskMib && mib(quota.diskMib)) },
];

function create(): void {
  openDialog(
    <Act
      title={t.add}
      verb={t.add}
      fields={[{ name: "name", label: text.columns.name, required: true }]}
      command={({ name }) => novacron("project create", [name])}
      run={({ name }) => change("POST", "/v1/projects", { name })}
    >
      <p>{t.what}</p>
    </Act>,
  );
}

export function Projects() {
  const { value } = useAsked<ListProjectsResponse>("/v1/projects?page.pageSize=1000", { kinds: ["project", "vm"] });
  return (
    <>
      <Heading
        title={text.pages.projects ?? ""}
        actions={
          may("admin", "cluster") && (
            <button type="button" class="main" data-key="c" onClick={create}>
              {t.add}
            </button>
          )
        }
      />
      <Table name={text.pages.projects ?? ""} columns={COLUMNS} rows={value?.projects ?? []} id={({ name = "" }) => name} order="name" />
      <Command line={novacron("project list")} />
    </>
  );
}
