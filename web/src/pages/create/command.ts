// The CLI options that create the same VM as the form.
import { inProject } from "../../ui/command";
import type { Values } from "../../ui/draft";
import { newNics, nicText } from "./nics";
import { delaySeconds, orderOption } from "./order";
import { fromLines, toPairs, words } from "./pairs";

const lines = (typed?: string) => toPairs(fromLines(typed));
const unless = (defaultValue: string, value = "") => (value === defaultValue ? "" : value);

function nicOption(values: Values, defaults: Values): string[] | undefined {
  const nics = newNics(values).map(nicText);
  if (nics.join(" ") === defaults.network) return undefined;
  return nics.length ? nics : ["none"];
}

/** The CLI has the same `defaults` as the form. */
export const createOptions = (v: Values, defaults: Values) => ({
  project: inProject(v.project),
  image: v.image,
  cdrom: v.cdrom,
  vcpus: v.vcpus,
  memory: v.memory,
  "root-disk": v.rootDisk,
  disk: words(v.disks),
  "disk-iops": v.diskIops,
  "disk-bandwidth": v.diskBandwidth,
  nic: nicOption(v, defaults),
  publish: words(v.publish),
  os: unless(defaults.os ?? "", v.os),
  firmware: unless(defaults.firmware ?? "", v.firmware),
  "disk-bus": unless("virtio", v.diskBus),
  [`tpm=${v.tpm === "true"}`]: v.tpm !== defaults.tpm,
  "hardware-version": unless(defaults.hardwareVersion ?? "", v.hardwareVersion),
  cpu: v.cpu === defaults.cpu ? undefined : v.cpu || null,
  device: words(v.devices),
  label: lines(v.labels),
  "user-data": v.userData && "user-data.yaml",
  "ssh-key": !v.userData && v.sshKeys && "keys.pub",
  "no-ssh-keys": !v.userData && !v.sshKeys,
  description: v.description?.trim(),
  until: v.until,
  "deletion-protection": v.protected,
  failover: unless(defaults.failover ?? "", v.failover),
  "run-policy": unless("on_failure", v.runPolicy),
  "failover-priority": v.priority,
  [orderOption(v.startDelay)]: words(v.startAfter),
  "start-delay": words(v.startAfter).length > 0 && Boolean(delaySeconds(v.startDelay)) && v.startDelay,
  pool: v.pool,
  encrypt: v.encrypt === "true",
  host: v.host,
  "host-label": lines(v.hostLabels),
  where: words(v.countries),
  attested: words(v.attested),
  latency: words(v.latency),
  near: lines(v.near),
  "apart-from": lines(v.apartFrom),
  "prefer-apart-from": lines(v.preferApartFrom),
  domain: v.domain,
  scoring: unless("spread", v.scoring),
  rent: v.price && `${v.price}/h`,
  provider: v.price && v.provider,
  region: v.price && v.region,
  spot: Boolean(v.price && v.spot),
  stopped: v.stopped === "true",
});
