// The verbs for hosts, in the order of every menu.
import type { Host } from "../api/schema";
import { hasRole } from "../api/session";
import { hostState, isUnfenced, isZone } from "../pages/hosts/load";
import { text } from "../text/more";
import { silence } from "./alert";
import { confirmDead, cordon, drain, labelHost, probe, removeHost, reopen } from "./host";
import { maintain } from "./maintain";
import { editHostNotes } from "./notes";
import { type Verb, one } from "./verb";

const t = text.hosts;
const why = text.obstacles;
const allowed = () => hasRole("admin", "cluster");

/** An obstacle that names the host's state unless the test passes. */
const unless = (test: (host: Host) => boolean) => (host: Host) => !test(host) && why.state(hostState(host));
const isOpen = ({ schedule }: Host) => schedule === "open";
const isDrained = ({ schedule }: Host) => schedule === "drained" || schedule === "draining";
const isLost = ({ status }: Host) => status === "lost";
const notMaintainable = (host: Host) => (isZone(host) ? why.zone : unless((host) => hostState(host) === "ready")(host));

export const HOST_VERBS: Verb<Host>[] = [
  { id: "confirm", label: t.confirm, allowed, obstacle: unless(isUnfenced), run: one(confirmDead) },
  { id: "uncordon", label: t.uncordon, allowed, many: true, obstacle: unless((host) => !isOpen(host)), run: (hosts) => reopen("uncordon", hosts.filter((host) => !isOpen(host))) },
  { id: "restore", label: t.restore, allowed, obstacle: unless(isDrained), run: (hosts) => reopen("restore", hosts) },
  { id: "cordon", label: t.cordon, allowed, many: true, obstacle: unless(isOpen), run: (hosts) => cordon(hosts.filter(isOpen)) },
  { id: "drain", label: t.drain, allowed, obstacle: unless((host) => !isLost(host) && !isDrained(host)), run: one(drain) },
  { id: "maintain", label: text.maintenance.verb, allowed, many: true, obstacle: notMaintainable, run: (hosts) => maintain(hosts.filter((host) => !notMaintainable(host)), hosts.length) },
  { id: "check", label: t.probe, allowed, many: true, obstacle: unless((host) => !isLost(host)), run: (hosts) => probe(hosts.filter((host) => !isLost(host))) },
  { id: "label", label: text.columns.labels, allowed, run: one(labelHost) },
  { id: "notes", label: text.notes.title, allowed, run: one(editHostNotes) },
  { id: "silence", label: text.alerts.silence, allowed: () => hasRole("operator", "cluster"), run: one(({ name }) => silence({ name })) },
  { id: "remove", label: t.remove, allowed, danger: true, obstacle: (host) => unless(isLost)(host) || (Boolean(host.vms) && why.hasVms), run: one(removeHost) },
];
