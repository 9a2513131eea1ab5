// The dialog to change a VM's spec.
import type { Disk, Nic, Vm, VmSpec } from "../../api/schema";
import { seesCluster } from "../../api/session";
import { type Codec, FILE, SECONDS } from "../../edit/codec";
import { EditDialog } from "../../edit/dialog";
import { type Adjustment, type Control, type FormSpec, fieldsOf, formOf } from "../../edit/form";
import { text } from "../../text";
import { openDialog } from "../../ui/dialog";
import type { Values } from "../../ui/draft";
import { sizeInput, toMib } from "../../ui/units";
import { type FormOptions, networkChoices } from "../create/fields";
import { CPU_MODELS } from "../create/hardware";
import { nicText, toNics } from "../create/nics";
import { useFormOptions } from "../create/options";
import { delayField, delaySeconds } from "../create/order";
import { words } from "../create/pairs";

const NICS: Codec<Nic[]> = { show: (nics) => nics.map(nicText).join(" "), parse: toNics };

const DISKS: Codec<Disk[]> = {
  field: { kind: "sizes" },
  show: (disks) => disks.map(({ sizeMib }) => sizeInput(sizeMib)).join(" "),
  parse: (typed) => words(typed).map((size) => ({ sizeMib: toMib(size) })),
};

/** The delay of a spec whose inputs begin with `prefix`. An order without a delay shows 0s, because an empty field means the default. */
export const startDelay = ({ failoverAfter }: Partial<VmSpec>, prefix = ""): Control<number> => ({
  fields: (seconds) => [{ ...delayField(`${prefix}startDelaySeconds`, `${prefix}failoverAfter`), value: seconds || failoverAfter?.length ? SECONDS.show(seconds ?? 0) : "" }],
  // An update without a value would keep the old delay.
  read: (values) => delaySeconds(values[`${prefix}startDelaySeconds`]) ?? 0,
});

/** The fields of a VM's spec that differ from the usual ones. */
export const specFields = (options: FormOptions = {}): Record<string, Adjustment> => ({
  nics: { codec: NICS, ...networkChoices(options) },
  disks: { codec: DISKS },
  host: { options: [["", text.create.any], ...(options.hosts ?? []).map(({ name }): [string, string] => [name, name])] },
  cpu: { suggestions: CPU_MODELS },
  description: { kind: "prose" },
  unattend: { codec: FILE },
});

/** Returns the form for a VM. Its further disks can grow, but it cannot get more of them. */
function formSpec(vm: Pick<Vm, "spec">, options?: FormOptions): FormSpec {
  const shared = specFields(options);
  return {
    kind: "vm",
    object: vm,
    adjust: { ...shared, startDelaySeconds: { control: startDelay(vm.spec) }, host: { ...shared.host, hint: text.vm.pinHint }, vcpus: { hint: text.vm.sizeHint }, memoryMib: { hint: text.vm.sizeHint } },
    only: (path) => (path === "disks" ? Boolean(vm.spec.disks) : path !== "host" || seesCluster()),
  };
}

/** The fields of the dialog with the values of a spec. */
export const fieldsOfSpec = (spec: VmSpec) => fieldsOf(formOf(formSpec({ spec })));

const Change = ({ vm, preset }: { vm: Vm; preset?: Values }) => <EditDialog {...formSpec(vm, useFormOptions(vm.project))} title={text.vm.changeTitle(vm.name)} preset={preset} />;

/** Opens the dialog to change the VM's spec. `preset` has values to propose, by the names of their fields. */
export const changeVm = (vm: Vm, preset?: Values) => openDialog(<Change vm={vm} preset={preset} />);
