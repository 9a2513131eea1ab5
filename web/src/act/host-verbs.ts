// The verbs for hosts, in the order of every menu.
import type { Host } from "../api/schema";
import { hasRole } from "../api/session";
import { hostState, isAwake, isUnfenced, isZone } from "../pages/hosts/load";
import { text } from "../text/more";
import { silence } from "./alert";
import { confirmDead, cordon, drain, labelHost, probe, removeHost, reopen } from "./host";
import { maintain } from "./maintain";
import { editHostNotes } from "./notes";
import { sleep, wake } from "./power";
import { type Verb, one } from "./verb";

const t = text.hosts;
const why = text.obstacles;
const allowed = () => hasRole("admin", "cluster");

/** An obstacle that names the host's state unless the test passes. */
const unless = (test: (host: Host) => boolean) => (host: Host) => !test(host) && why.state(hostState(host));
const isOpen = (host: Host) => isAwake(host) && host.schedule === "open";
const isClosed = (host: Host) => isAwake(host) && host.schedule !== "open";
const isDrained = (host: Host) => isAwake(host) && (host.schedule === "drained" || host.schedule === "draining");
const isLost = ({ status }: Host) => status === "lost";
const isUp = (host: Host) => isAwake(host) && !isLost(host);
const notSwitchable = (host: Host) => (host.hasOffProgram ? unless(isUp)(host) : text.power.noProgram);

export const HOST_VERBS: Verb<Host>[] = [
  { id: "confirm", label: t.confirm, allowed, obstacle: unless(isUnfenced), run: one(confirmDead) },
  { id: "uncordon", label: t.uncordon, allowed, many: true, obstacle: unless(isClosed), run: (hosts) => reopen("uncordon", hosts.filter(isClosed)) },
  { id: "restore", label: t.restore, allowed, obstacle: unless(isDrained), run: (hosts) => reopen("restore", hosts) },
  { id: "cordon", label: t.cordon, allowed, many: true, obstacle: unless(isOpen), run: (hosts) => cordon(hosts.filter(isOpen)) },
  { id: "drain", label: t.drain, allowed, obstacle: unless((host) => isUp(host) && !isDrained(host)), run: one(drain) },
  { id: "maintain", label: text.maintenance.verb, allowed, many: true, obstacle: (host) => isZone(host) && why.zone, run: (hosts) => maintain(hosts.filter((host) => !isZone(host))) },
  { id: "sleep", label: text.power.sleep, allowed, obstacle: notSwitchable, run: one(sleep) },
  { id: "wake", label: text.power.wake, allowed, obstacle: unless(({ power }) => power === "asleep" || power === "emptying"), run: one(wake) },
  { id: "test-wake", label: text.power.test, allowed, obstacle: notSwitchable, run: one((host) => wake(host, true)) },
  { id: "check", label: t.probe, allowed, many: true, obstacle: unless(isUp), run: (hosts) => probe(hosts.filter(isUp)) },
  { id: "label", label: text.columns.labels, allowed, run: one(labelHost) },
  { id: "notes", label: text.notes.title, allowed, run: one(editHostNotes) },
  { id: "silence", label: text.alerts.silence, allowed: () => hasRole("operator", "cluster"), run: one(({ name }) => silence({ name })) },
  { id: "remove", label: t.remove, allowed, danger: true, obstacle: (host) => unless(isLost)(host) || (Boolean(host.vms) && why.hasVms), run: one(removeHost) },
];
