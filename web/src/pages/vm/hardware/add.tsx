// The menu that adds a part to a VM.
import { attach } from "../../../act/disk";
import { DRIVES_MAX, addDrive } from "../../../act/hardware/cdrom";
import { addDevice } from "../../../act/hardware/devices";
import { addDisk } from "../../../act/hardware/disks";
import { addNic } from "../../../act/hardware/nic";
import { supports } from "../../../act/vm";
import type { Vm, Volume } from "../../../api/schema";
import { text } from "../../../text/more";
import { openDialog } from "../../../ui/dialog";
import { Menu, type MenuItem, below } from "../../../ui/menu";

const t = text.hardware;

function itemsOf(vm: Vm, volumes: Volume[]): MenuItem[] {
  const lacks = (capability: string) => (supports(vm, capability) ? undefined : text.obstacles.unsupported(Boolean(vm.rental)));
  const available = volumes.filter((volume) => !volume.vm && !volume.memoryOf);
  const hasAllDrives = (vm.spec.cdroms?.length ?? 0) >= DRIVES_MAX;

  return [
    { label: t.newDisk, reason: lacks("disks"), act: () => addDisk(vm, volumes) },
    { label: t.existingVolume, reason: lacks("disks") ?? (available.length ? undefined : t.noFreeVolume), act: () => attach(available, [vm]) },
    { label: t.nic, act: () => addNic(vm) },
    { label: t.drive, reason: lacks("hardware") ?? (hasAllDrives ? t.twoDrives : undefined), act: () => addDrive(vm) },
    { label: t.hostDevice, reason: lacks("hardware"), act: () => addDevice(vm) },
  ];
}

/** `volumes` are all of the VM's project; absent until they are read. */
export function AddButton({ vm, volumes }: { vm: Vm; volumes?: Volume[] }) {
  const open = (button: Element) => openDialog(<Menu title={t.addTo(vm.name)} items={itemsOf(vm, volumes ?? [])} at={below(button)} />);
  return (
    <button type="button" class="main" aria-haspopup="menu" disabled={!volumes} onClick={(event) => open(event.currentTarget)}>
      {t.add} <span aria-hidden="true">▾</span>
    </button>
  );
}
