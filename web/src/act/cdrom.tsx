// Changes the CD in a VM's first drive, and boots from it.
import { change } from "../api/call";
import type { ListImagesResponse, Outcome, Vm } from "../api/schema";
import { patch, sendChange } from "../edit/request";
import { isIso } from "../pages/create/hardware";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";
import { useFetch } from "../ui/fetch";
import { follow } from "./task";
import { vmPath } from "./vm";

const t = text.devices;
const EMPTY_DRIVE = "none";

export const hasCd = ({ spec }: Vm) => (spec.cdroms?.[0] ?? EMPTY_DRIVE) !== EMPTY_DRIVE;

function ChangeCd({ vm }: { vm: Vm }) {
  const images = useFetch<ListImagesResponse>("/v1/images?page.pageSize=1000").value?.images ?? [];
  const names = new Set(images.filter((image) => isIso(image) && !image.retired && (!image.project || image.project === vm.project)).map(({ name }) => name));
  const [first = EMPTY_DRIVE, ...others] = vm.spec.cdroms ?? [];
  const cdroms = ({ cdrom = first }: Values) => [cdrom, ...others];
  return (
    <ActionDialog
      title={text.vmActions.title(t.changeCd, `of ${vm.name}`)}
      verb={t.changeCd}
      edits
      fields={[{ name: "cdrom", label: t.cdrom, kind: "select", options: [EMPTY_DRIVE, ...names].map((name) => [name, name]), value: first, path: "cdroms" }]}
      command={(values) => novacron("vm update", [vm.name], { project: inProject(vm.project), cdrom: cdroms(values) })}
      run={(values) => sendChange(patch("vm", vm, { cdroms: cdroms(values) }))}
    >
      <p>{t.changeCdEffect}</p>
    </ActionDialog>
  );
}

export const changeCd = (vm: Vm) => openDialog(<ChangeCd vm={vm} />);

export const rescue = (vm: Vm) =>
  openDialog(
    <ActionDialog
      title={text.vmActions.title(text.vmActions.verbs.start, vm.name)}
      verb={t.rescue}
      command={() => novacron("vm start", [vm.name], { project: inProject(vm.project), boot: "cdrom" })}
      run={async () => follow(`${text.vmActions.verbs.start} ${vm.name}`, await change<Outcome>("POST", `${vmPath(vm)}:rescue`, {}))}
    >
      <p>{t.rescueEffect}</p>
    </ActionDialog>,
  );
