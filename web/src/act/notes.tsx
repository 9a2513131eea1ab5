// The dialogs that edit the notes of VMs, hosts and projects.
import { change } from "../api/call";
import type { Host, Project, Vm } from "../api/schema";
import { edit } from "../edit/dialog";
import { urlPath } from "../nav/route";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";

const t = text.notes;

const editNotes = (kind: "vm" | "project", object: Vm | Project) =>
  edit({ kind, object, title: t.of(object.name), large: true, only: (path) => path === "description", adjust: { description: { kind: "prose" } } });

export const editVmNotes = (vm: Vm) => editNotes("vm", vm);
export const editProjectNotes = (project: Project) => editNotes("project", project);

export function editHostNotes({ name, description: value }: Host): void {
  openDialog(
    <ActionDialog
      title={t.of(name)}
      verb={text.form.save}
      large
      edits
      fields={[{ name: "description", label: t.title, kind: "prose", hint: t.hint, value }]}
      command={({ description = "" }) => novacron("host update", [name], { description: description.trim() || null })}
      run={({ description = "" }) => change("PATCH", urlPath`/v1/hosts/${name}`, { description: description.trim(), updateMask: "description" })}
    />,
  );
}
