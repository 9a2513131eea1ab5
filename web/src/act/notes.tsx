// The dialogs that edit the notes of VMs, hosts and projects.
import { change, get } from "../api/call";
import type { Host, Project, Vm } from "../api/schema";
import { urlPath } from "../nav/route";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { FieldSpec } from "../ui/field";
import { saveWithMerge } from "../ui/merge";
import { vmPath } from "./vm";

const t = text.notes;

interface Subject<T> {
  path: string;
  notes: (row: T) => string | undefined;
  /** The request that sets the notes. */
  body: (row: T, description: string) => object;
  verb: string;
  project?: string;
}

function editNotes<T extends { name: string }>(shown: T, { path, notes, body, verb, project }: Subject<T>): void {
  const fields = (row: T): FieldSpec[] => [{ name: "description", label: t.title, kind: "prose", hint: t.hint, value: notes(row) ?? "" }];
  const send = (row: T, { description = "" }) => change("PATCH", path, body(row, description.trim()));
  openDialog(
    <ActionDialog
      title={t.of(shown.name)}
      verb={text.form.save}
      large
      fields={fields(shown)}
      command={({ description = "" }) => novacron(verb, [shown.name], { project, description: description.trim() || null })}
      run={saveWithMerge({ shown, read: () => get<T>(path), fields, send })}
    />,
  );
}

export const editVmNotes = (vm: Vm) =>
  editNotes(vm, { path: vmPath(vm), notes: ({ spec }) => spec.description, body: ({ spec, etag }, description) => ({ spec: { ...spec, description }, etag, exact: true }), verb: "vm update", project: inProject(vm.project) });

export const editHostNotes = (host: Host) => editNotes(host, { path: urlPath`/v1/hosts/${host.name}`, notes: ({ description }) => description, body: (_, description) => ({ description }), verb: "host update" });

export const editProjectNotes = (project: Project) =>
  editNotes(project, { path: urlPath`/v1/projects/${project.name}`, notes: ({ description }) => description, body: ({ etag }, description) => ({ description, etag }), verb: "project update" });
