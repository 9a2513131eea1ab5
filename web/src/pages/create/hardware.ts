// Form fields for a guest's operating system, hardware version, CPU model and devices.
import type { Image, VmDefaults, VmSpec } from "../../api/schema";
import { text } from "../../text";
import type { Values } from "../../ui/draft";
import type { FieldSpec } from "../../ui/field";
import { sizeInput } from "../../ui/units";
import { deviceFields } from "../vm/devices";
import { NUMBER_PAIRS, fromNumberPairs } from "./pairs";

const t = text.devices;

/** The image of a VM whose root disk begins empty. */
export const EMPTY_IMAGE = "empty";

export const CPU_MODELS = ["baseline", "host", "x86-64-v2-aes", "x86-64-v3-aes"];

export const isIso = ({ files }: Image) => files?.[0]?.part === "iso";

/** The defaults that depend on the image or CD that the VM boots from. */
export function hardwareDefaults(defaults: VmDefaults, typed: Values, images: Image[]): Values {
  const source = typed.image === EMPTY_IMAGE ? typed.cdrom : typed.image;
  const os = images.find(({ name }) => name === source)?.os || "linux";
  const windows = (typed.os ?? os) === "windows" ? defaults.windows : undefined;
  const { vcpus, memoryMib } = windows ?? defaults;
  return {
    hardwareVersion: String(defaults.hardwareVersion),
    cpu: defaults.cpu ?? "",
    os,
    vcpus: String(vcpus),
    memory: sizeInput(memoryMib),
    firmware: windows?.firmware ?? "bios",
    tpm: windows?.tpm ? "true" : "",
  };
}

export const hardwareFields = (initial: Values): FieldSpec[] => [
  { name: "os", label: t.os, kind: "select", options: t.systems, value: initial.os },
  ...deviceFields().map((field) => ({ ...field, value: initial[field.name] ?? field.value })),
  { name: "hardwareVersion", label: t.version, kind: "select", options: t.versions, value: initial.hardwareVersion },
  { name: "cpu", label: t.model, suggestions: CPU_MODELS, value: initial.cpu, path: "spec.cpu" },
  { name: "devices", label: t.passed, hint: t.passedHint, format: [NUMBER_PAIRS, t.noCounts] },
];

/** Converts the values of these fields to their part of a spec. */
export const toHardware = ({ os, hardwareVersion, cpu, devices }: Values): Partial<VmSpec> => ({
  os: os === "windows" ? os : "linux",
  hardwareVersion: Number(hardwareVersion),
  cpu: cpu?.trim(),
  devices: fromNumberPairs(devices),
});
