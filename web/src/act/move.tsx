// Moves a VM's disks or a volume to another storage pool.
import type { Vm, Volume } from "../api/schema";
import { seesCluster } from "../api/session";
import { hosts } from "../live/cluster";
import { urlPath } from "../nav/route";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";
import type { FieldSpec } from "../ui/field";
import { begin } from "./backup";
import { vmPath } from "./vm";

const t = text.moves;

interface Move {
  title: string;
  verb: string;
  effect: string;
  command: string;
  path: string;
  project?: string;
  name?: string;
  pool?: string;
  encrypt?: boolean;
}

/** A project's members cannot list the pools. */
function poolField(current: string): FieldSpec {
  if (!seesCluster()) return { name: "pool", label: t.to, hint: t.poolHint, value: current };

  const pools = [...new Set(hosts.list().flatMap((host) => host.pools ?? []))].sort();
  const options = ["", ...pools].map((pool): [string, string] => [pool, pool ? t.pool(pool) : t.host]);
  return { name: "pool", label: t.to, kind: "select", options: options.map(([pool, label]) => [pool, pool === current ? t.now(label) : label]), value: current };
}

function openMove({ title, verb, effect, command, path, project, name, pool: current = "", encrypt: isEncrypted }: Move): void {
  const encrypt: FieldSpec = { name: "encrypt", label: t.encrypt, hint: t.encryptHint, kind: "check" };
  const target = ({ pool }: Values) => (pool === current ? {} : pool ? { to: pool } : { "to-host": true });
  openDialog(
    <ActionDialog
      title={title}
      verb={verb}
      edits
      fields={[poolField(current), ...(isEncrypted ? [] : [encrypt])]}
      command={(values) => novacron(command, [name], { project: inProject(project), ...target(values), encrypt: values.encrypt === "true" })}
      run={(values) => begin(verb, name, path, { pool: values.pool?.trim(), encrypt: values.encrypt === "true" })}
    >
      <p>{effect}</p>
    </ActionDialog>,
  );
}

export function moveDisks(vm: Vm): void {
  const { project, name, spec } = vm;
  openMove({ title: t.disksTitle(name), verb: t.disks, effect: t.disksEffect, command: "vm move-disks", path: `${vmPath(vm)}:moveDisks`, project, name, pool: spec.pool, encrypt: spec.encrypt });
}

export function moveVolume({ id, project, name = "", pool, encrypt }: Volume): void {
  const path = urlPath`/v1/projects/${project}/volumes/${id}:move`;
  openMove({ title: t.volumeTitle(name), verb: t.volume, effect: t.volumeEffect, command: "volume move", path, project, name, pool, encrypt });
}
