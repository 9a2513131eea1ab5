// Actions on one VM or many.
import { change } from "../api/call";
import { session } from "../api/session";
import type { ExplainVmResponse, Outcome, Vm } from "../api/schema";
import { hostNamed } from "../live/cluster";
import { groupBy } from "../live/group";
import { showNotice } from "../shell/notice";
import { navigate, urlPath } from "../nav/route";
import { text } from "../text";
import { ActionDialog } from "../ui/action-dialog";
import { useFetch } from "../ui/fetch";
import { inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";
import type { FieldSpec } from "../ui/field";
import { percent } from "../ui/units";

export const VM_ACTIONS = ["start", "resume", "stop", "reboot", "pause", "migrate", "delete"] as const;
export type VmAction = (typeof VM_ACTIONS)[number];

const t = text.vmActions;

/** The phases in which each action is offered. */
const ALLOWED_PHASES: Record<VmAction, Vm["phase"][]> = {
  start: ["stopped", "failed"],
  resume: ["paused"],
  stop: ["running", "paused", "starting", "restarting", "unknown"],
  reboot: ["running"],
  pause: ["running"],
  migrate: ["running", "paused", "stopped"],
  delete: ["running", "paused", "stopped", "pending", "failed", "creating", "starting", "restarting", "unknown", "migrating"],
};

/** The capability that an action needs on the VM's host. */
const REQUIRED_CAPABILITY: Partial<Record<VmAction, string>> = { migrate: "migrate", pause: "pause" };

/** Whether the VM's host has a capability. Project credentials cannot see hosts, so they assume it unless the VM is rented. */
export function supports(vm: Vm, capability: string): boolean {
  const host = hostNamed(vm.host);
  return host ? (host.capabilities ?? []).includes(capability) : !vm.rental;
}

/** Whether the VM's phase and its host's capabilities allow the action. */
export function isAvailable(action: VmAction, vm: Vm): boolean {
  const needed = REQUIRED_CAPABILITY[action];
  return ALLOWED_PHASES[action].includes(vm.phase) && (!needed || supports(vm, needed));
}

const path = (vm: Vm) => urlPath`/v1/projects/${vm.project}/vms/${vm.name}`;
const force: FieldSpec = { name: "force", label: t.force, hint: t.forceHint, kind: "check" };
const now: FieldSpec = { name: "now", label: t.now, hint: t.nowHint, kind: "check" };

/** Whether a deletion keeps the VM's disks for a day. A host that is lost may be off, and then cannot. */
const isRetained = (vm: Vm) => Boolean(vm.host) && vm.phase !== "unknown" && supports(vm, "undelete");

async function send(action: VmAction, vm: Vm, body: { force?: boolean; now?: boolean; host?: string } = {}): Promise<void> {
  const request = action === "delete" ? change<Outcome>("DELETE", `${path(vm)}?etag=${vm.etag ?? 0}${body.now ? "&now=true" : ""}`) : change<Outcome>("POST", `${path(vm)}:${action}`, body);
  showNotice(t.asked(t.verbs[action], vm.name ?? ""), (await request).operation);
}

/** VMs that were just asked to start or resume, so that a second click is ignored. */
const inFlight = new Set<string | undefined>();
const DEBOUNCE_MS = 1500;

function sendOnce(action: VmAction, vm: Vm): void {
  if (inFlight.has(vm.id)) return;
  inFlight.add(vm.id);
  void send(action, vm)
    .catch((error: Error) => showNotice(error.message))
    // Its new state arrives as an event.
    .then(() => setTimeout(() => inFlight.delete(vm.id), DEBOUNCE_MS));
}

/** Starts or resumes a VM at once. Every other action opens a dialog first. */
export function actOn(action: VmAction, vm: Vm): void {
  if (action === "migrate") return openDialog(<Migrate vm={vm} />);
  const interrupts = action !== "start" && action !== "resume";
  if (!interrupts) return sendOnce(action, vm);
  const name = vm.name ?? "";
  if (action === "delete" && vm.spec?.deletionProtection)
    return openDialog(
      <ActionDialog title={t.title(t.verbs.delete, name)} verb={t.verbs.delete}>
        <p>{t.protected}</p>
      </ActionDialog>,
    );
  const forced = action === "stop" || action === "reboot";
  const retained = action === "delete" && isRetained(vm);
  const flags = (values: Values) => (forced ? { force: values.force === "true" } : action === "delete" ? { now: values.now === "true" } : {});
  openDialog(
    <ActionDialog
      title={t.title(t.verbs[action], name)}
      verb={t.verbs[action]}
      danger={action === "delete"}
      confirm={action === "delete" ? name : undefined}
      fields={forced ? [force] : retained ? [now] : []}
      command={(values) => novacron(`vm ${action}`, [name], { project: inProject(vm.project), ...flags(values) })}
      run={async (values) => {
        await send(action, vm, flags(values));
        if (action === "delete") navigate("/vms");
      }}
    >
      <p>{retained ? t.retained : t.effects[action]}</p>
    </ActionDialog>,
  );
}

/** Offers the hosts that can take the VM now. */
function Migrate({ vm }: { vm: Vm }) {
  const clusterWide = !session.get()?.project;
  const { value } = useFetch<ExplainVmResponse>(clusterWide ? `${path(vm)}:explain` : undefined);
  const hosts = value?.hosts?.filter(({ fits, here }) => fits && !here) ?? [];
  const options = hosts.map(({ host = "", freePpm = 0 }): [string, string] => [host, t.load(host, percent(1e6 - freePpm, 1e6))]);
  const fields: FieldSpec[] = clusterWide ? [{ name: "host", label: t.target, kind: "select", options: [["", t.best], ...options] }] : [];
  return (
    <ActionDialog
      title={t.title(t.verbs.migrate, vm.name ?? "")}
      verb={t.verbs.migrate}
      fields={fields}
      command={({ host }) => novacron("vm migrate", [vm.name], { project: inProject(vm.project), to: host })}
      run={({ host }) => send("migrate", vm, { host })}
    >
      <p>{vm.phase === "stopped" ? t.moveDisks : t.effects.migrate}</p>
      {value && !options.length && <p class="wrong">{t.noTarget}</p>}
    </ActionDialog>
  );
}

const NAMES_SHOWN = 12;
/** Above this many VMs, the user must type their number to confirm, and the CLI command is not shown. */
const TYPED_CONFIRM_ABOVE = 50;
/** The API's limit of VMs in one request. */
const BATCH_MAX = 1024;

/** Confirms once for all VMs, then starts a parent operation with a child for each VM. */
export function actOnMany(action: VmAction, chosen: Vm[], done: () => void): void {
  const vms = chosen.filter((vm) => isAvailable(action, vm));
  const skipped = chosen.length - vms.length;
  const many = t.many(vms.length);
  const retained = action === "delete" ? vms.filter(isRetained).length : 0;
  openDialog(
    <ActionDialog
      title={t.title(t.verbs[action], vms.length === 1 ? (vms[0]?.name ?? "") : many)}
      verb={t.verbs[action]}
      danger={action === "delete"}
      confirm={action === "delete" ? many : vms.length > TYPED_CONFIRM_ABOVE ? String(vms.length) : undefined}
      fields={retained ? [now] : []}
      command={vms.length > TYPED_CONFIRM_ABOVE ? undefined : (values) => [...groupBy(vms, ({ project = "" }) => project)].map(([project, own]) => novacron(`vm ${action}`, own.map(({ name }) => name), { project: inProject(project), now: values.now === "true" })).join("\n")}
      run={async (values) => {
        for (let from = 0; from < vms.length; from += BATCH_MAX) {
          const part = vms.slice(from, from + BATCH_MAX).map(({ id }) => id);
          const { operation } = await change<Outcome>("POST", "/v1/projects/-/vms:act", { action, vms: part, now: values.now === "true" || undefined });
          // The operation's page shows the result for each VM.
          showNotice(t.asked(t.verbs[action], many), operation);
        }
        done();
      }}
    >
      <p>{retained ? t.retained : t.effects[action]}</p>
      {retained > 0 && retained < vms.length && <p>{t.notRetained(vms.length - retained)}</p>}
      <p class="names">{t.names(vms.slice(0, NAMES_SHOWN).map(({ name }) => name ?? ""), vms.length - NAMES_SHOWN)}</p>
      {skipped > 0 && <p class="hint">{t.left(skipped)}</p>}
    </ActionDialog>,
  );
}
