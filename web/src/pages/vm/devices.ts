// Form fields for firmware, TPM and disk bus.
import type { VmSpec } from "../../api/schema";
import { text } from "../../text";
import type { Values } from "../../ui/draft";
import type { FieldSpec } from "../../ui/field";

const t = text.devices;
type Devices = Pick<VmSpec, "firmware" | "tpm" | "diskBus">;

export const deviceFields = ({ firmware, tpm, diskBus }: Partial<Devices> = {}): FieldSpec[] => [
  { name: "firmware", label: t.firmware, kind: "select", options: t.firmwares, value: firmware || "bios" },
  { name: "diskBus", label: t.diskBus, kind: "select", options: t.buses, value: diskBus || "virtio" },
  { name: "tpm", label: t.tpm, kind: "check", value: tpm ? "true" : "" },
];

/** Converts the values of `deviceFields` to their part of a spec. */
export const toDevices = ({ firmware, diskBus, tpm }: Values) => ({ firmware, diskBus, tpm: tpm === "true" }) as Devices;
