// Actions on one VM or many.
import { change } from "../api/call";
import { session } from "../api/session";
import type { ExplainVmResponse, Outcome, Vm } from "../api/schema";
import { hostNamed } from "../live/cluster";
import { groupBy } from "../live/group";
import { say } from "../shell/notice";
import { go, to } from "../nav/route";
import { text } from "../text";
import { Act } from "../ui/act";
import { useAsked } from "../ui/asked";
import { inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { FieldSpec } from "../ui/field";
import { percent } from "../ui/units";

export const DEEDS = ["start", "resume", "stop", "reboot", "pause", "migrate", "delete"] as const;
export type Deed = (typeof DEEDS)[number];

const t = text.vmActs;

/** The phases in which each action is offered. */
const FROM: Record<Deed, Vm["phase"][]> = {
  start: ["stopped", "failed"],
  resume: ["paused"],
  stop: ["running", "paused", "starting", "restarting", "unknown"],
  reboot: ["running"],
  pause: ["running"],
  migrate: ["running", "paused", "stopped"],
  delete: ["running", "paused", "stopped", "pending", "failed", "creating", "starting", "restarting", "unknown", "migrating"],
};

/** The capability that an action needs on the VM's host. */
const NEEDS: Partial<Record<Deed, string>> = { migrate: "migrate", pause: "pause" };

/** Whether the VM's host has a capability. Project credentials cannot see hosts, so they assume it unless the VM is rented. */
export function supports(vm: Vm, capability: string): boolean {
  const host = hostNamed(vm.host);
  return host ? (host.capabilities ?? []).includes(capability) : !vm.rental;
}

export function fits(deed: Deed, vm: Vm): boolean {
  const needed = NEEDS[deed];
  return FROM[deed].includes(vm.phase) && (!needed || supports(vm, needed));
}

const path = (vm: Vm) => to`/v1/projects/${vm.project}/vms/${vm.name}`;
const force: FieldSpec = { name: "force", label: t.force, hint: t.forceHint, kind: "check" };

async function send(deed: Deed, vm: Vm, body: object = {}): Promise<void> {
  const asked = deed === "delete" ? change<Outcome>("DELETE", `${path(vm)}?etag=${vm.etag ?? 0}`) : change<Outcome>("POST", `${path(vm)}:${deed}`, body);
  say(t.asked(t.verbs[deed], vm.name ?? ""), (await asked).operation);
}

/** VMs that were just asked to start or resume, so that a second click is ignored. */
const begun = new Set<string | undefined>();
const SETTLED_MS = 1500;

function begin(deed: Deed, vm: Vm): void {
  if (begun.has(vm.id)) return;
  begun.add(vm.id);
  void send(deed, vm)
    .catch((error: Error) => say(error.message))
    // Its new state arrives as an event.
    .then(() => setTimeout(() => begun.delete(vm.id), SETTLED_MS));
}

/** Starts or resumes a VM at once. Every other action opens a dialog first. */
export function actOn(deed: Deed, vm: Vm): void {
  if (deed === "migrate") return openDialog(<Migrate vm={vm} />);
  const interrupts = deed !== "start" && deed !== "resume";
  if (!interrupts) return begin(deed, vm);
  const name = vm.name ?? "";
  if (deed === "delete" && vm.spec?.deletionProtection)
    return openDialog(
      <Act title={t.title(t.verbs.delete, name)} verb={t.verbs.delete}>
        <p>{t.protected}</p>
      </Act>,
    );
  const forced = deed === "stop" || deed === "reboot";
  openDialog(
    <Act
      title={t.title(t.verbs[deed], name)}
      verb={t.verbs[deed]}
      danger={deed === "delete"}
      confirm={deed === "delete" ? name : undefined}
      fields={forced ? [force] : []}
      command={(values) => novacron(`vm ${deed}`, [name], { project: inProject(vm.project), force: forced && values.force === "true" })}
      run={async (values) => {
        await send(deed, vm, forced ? { force: values.force === "true" } : {});
        if (deed === "delete") go("/vms");
      }}
    >
      <p>{t.effects[deed]}</p>
    </Act>,
  );
}

/** Offers the hosts that can take the VM now. */
function Migrate({ vm }: { vm: Vm }) {
  const whole = !session.get()?.project;
  const { value } = useAsked<ExplainVmResponse>(whole ? `${path(vm)}:explain` : undefined);
  const hosts = value?.hosts?.filter(({ fits, here }) => fits && !here) ?? [];
  const options = hosts.map(({ host = "", freePpm = 0 }): [string, string] => [host, t.load(host, percent(1e6 - freePpm, 1e6))]);
  const fields: FieldSpec[] = whole ? [{ name: "host", label: t.target, kind: "select", options: [["", t.best], ...options] }] : [];
  return (
    <Act
      title={t.title(t.verbs.migrate, vm.name ?? "")}
      verb={t.verbs.migrate}
      fields={fields}
      command={({ host }) => novacron("vm migrate", [vm.name], { project: inProject(vm.project), to: host })}
      run={({ host }) => send("migrate", vm, { host })}
    >
      <p>{vm.phase === "stopped" ? t.moveDisks : t.effects.migrate}</p>
      {value && !options.length && <p class="wrong">{t.nowhere}</p>}
    </Act>
  );
}

const NAMED = 12;
/** Above this many VMs, the user must type their number to confirm, and the CLI command is not shown. */
const SURE_MAX = 50;
/** The API's limit of VMs in one request. */
const ACT_MAX = 1024;

/** Confirms once for all VMs, then starts a parent operation with a child for each VM. */
export function actOnMany(deed: Deed, chosen: Vm[], done: () => void): void {
  const vms = chosen.filter((vm) => fits(deed, vm));
  const left = chosen.length - vms.length;
  const many = t.many(vms.length);
  openDialog(
    <Act
      title={t.title(t.verbs[deed], vms.length === 1 ? (vms[0]?.name ?? "") : many)}
      verb={t.verbs[deed]}
      danger={deed === "delete"}
      confirm={deed === "delete" ? many : vms.length > SURE_MAX ? String(vms.length) : undefined}
      command={vms.length > SURE_MAX ? undefined : () => [...groupBy(vms, ({ project = "" }) => project)].map(([project, own]) => novacron(`vm ${deed}`, own.map(({ name }) => name), { project: inProject(project) })).join("\n")}
      run={async () => {
        for (let from = 0; from < vms.length; from += ACT_MAX) {
          const part = vms.slice(from, from + ACT_MAX).map(({ id }) => id);
          const { operation } = await change<Outcome>("POST", "/v1/projects/-/vms:act", { action: deed, vms: part });
          // The operation's page shows the result for each VM.
          say(t.asked(t.verbs[deed], many), operation);
        }
        done();
      }}
    >
      <p>{t.effects[deed]}</p>
      <p class="names">{t.names(vms.slice(0, NAMED).map(({ name }) => name ?? ""), vms.length - NAMED)}</p>
      {left > 0 && <p class="hint">{t.left(left)}</p>}
    </Act>,
  );
}
