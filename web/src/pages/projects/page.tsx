// All projects, with their usage and quota.
import type { ListProjectsResponse, Project } from "../../api/schema";
import { hasRole } from "../../api/session";
import { edit } from "../../edit/dialog";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { useFetch } from "../../ui/fetch";
import { Command, novacron } from "../../ui/command";
import { Heading } from "../../ui/heading";
import { firstLine } from "../../ui/host-name";
import { type Column, Table } from "../../ui/table";
import { count, mib } from "../../ui/units";

const t = text.projects;

/** Formats a usage, with its limit if there is one. */
const of = (used: string, limit?: string) => (limit ? text.overview.of(used, limit) : used);

const COLUMNS: Column<Project>[] = [
  { id: "name", name: text.columns.name, share: 1.5, sortKey: ({ name = "" }) => name, cell: ({ name, description }) => <a href={urlPath`/projects/${name}`} title={firstLine(description)}>{name}</a> },
  { id: "vms", name: text.pages.vms ?? "", number: true, sortKey: ({ vms = 0 }) => vms, cell: ({ usage, quota }) => of(count(usage?.vms), quota?.vms && count(quota.vms)) },
  { id: "cpus", name: text.columns.cpus, number: true, sortKey: ({ usage }) => Number(usage?.vcpus ?? 0), cell: ({ usage, quota }) => of(count(usage?.vcpus), quota?.vcpus && count(quota.vcpus)) },
  { id: "memory", name: text.columns.memory, number: true, wide: true, sortKey: ({ usage }) => Number(usage?.memoryMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.memoryMib), quota?.memoryMib && mib(quota.memoryMib)) },
  { id: "disk", name: text.overview.disk, number: true, wide: true, sortKey: ({ usage }) => Number(usage?.diskMib ?? 0), cell: ({ usage, quota }) => of(mib(usage?.diskMib), quota?.diskMib && mib(quota.diskMib)) },
];

const create = () => edit({ kind: "project", title: t.add, verb: t.add, children: <p>{t.what}</p> });

export function Projects() {
  const { value } = useFetch<ListProjectsResponse>("/v1/projects?page.pageSize=1000", { kinds: ["project", "vm"] });
  return (
    <>
      <Heading
        title={text.pages.projects ?? ""}
        actions={
          hasRole("admin", "cluster") && (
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
