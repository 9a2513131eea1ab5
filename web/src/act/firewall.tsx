// Creates, changes and deletes firewalls.
import { ApiError, change, get } from "../api/call";
import type { Firewall, FirewallSpec, Project } from "../api/schema";
import { vms } from "../live/cluster";
import { useRows } from "../live/rows";
import { urlPath } from "../nav/route";
import { fromLines, toLines, words } from "../pages/create/pairs";
import { pairs, ruleText, selects } from "../pages/networks/data";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";
import type { FieldSpec } from "../ui/field";
import { saveWithMerge } from "../ui/merge";
import { nameField, projectField } from "./network";

const t = text.firewalls;
const path = ({ project, name }: Firewall) => urlPath`/v1/projects/${project}/firewalls/${name}`;

const fields = ({ to, from, fromPrefixes, ports }: FirewallSpec = {}): FieldSpec[] => [
  { name: "to", label: t.to, hint: t.toHint, kind: "area", value: toLines(to), path: "spec.to" },
  { name: "ports", label: t.ports, hint: t.portsHint, value: ports?.join(" "), path: "spec.ports" },
  { name: "from", label: t.from, kind: "area", value: toLines(from?.labels), path: "spec.from" },
  { name: "fromAll", label: t.fromAll, kind: "check", value: from && !from.labels ? "true" : "" },
  { name: "fromPrefixes", label: t.prefixes, hint: t.prefixesHint, value: fromPrefixes?.join(" "), path: "spec.fromPrefixes" },
];

const isWord = (typed: string | undefined, word: string) => typed?.trim().toLowerCase() === word;
const hasSources = ({ from, fromPrefixes }: FirewallSpec) => Boolean(from || fromPrefixes?.length);

const toSpec = (v: Values): FirewallSpec => ({
  to: fromLines(v.to),
  from: v.fromAll || v.from?.trim() ? { labels: fromLines(v.from) } : undefined,
  fromPrefixes: isWord(v.fromPrefixes, "any") ? [] : words(v.fromPrefixes),
  ports: isWord(v.ports, "all") ? [] : words(v.ports),
});

/** Throws if the form lets in both all VMs and only some, or if an emptied list would let in more than `old`. */
function checkedSpec(v: Values, old: FirewallSpec = {}): FirewallSpec {
  const spec = toSpec(v);
  if (v.fromAll && v.from?.trim()) throw ApiError.invalid("spec.from", t.notBoth);
  if (old.ports?.length && !v.ports?.trim()) throw ApiError.invalid("spec.ports", t.emptiedPorts);
  if (hasSources(old) && !hasSources(spec) && !v.fromPrefixes?.trim()) throw ApiError.invalid("spec.from_prefixes", t.emptiedSources);
  return spec;
}

/** An update keeps the value of an omitted option, so each one has a word for "all". */
function options(v: Values) {
  const { to, from, fromPrefixes = [], ports = [] } = toSpec(v);
  const or = (values: string[], all: string) => (values.length ? values : [all]);
  return { to: or(pairs(to), "project"), from: or([...(from ? or(pairs(from.labels), "project") : []), ...fromPrefixes], "any"), port: or(ports, "all") };
}

/** The rule as it is typed, with the number of VMs that it selects. */
function Preview({ project, spec }: { project?: string; spec: FirewallSpec }) {
  const all = useRows(vms);
  const selected = (labels?: Record<string, string>) => all.filter((vm) => selects(project, labels, vm)).length;
  return (
    <p class="message fine">
      {ruleText(spec)} {!vms.truncated && t.preview(selected(spec.to), spec.from && selected(spec.from.labels))}
    </p>
  );
}

export function createFirewall(projects: Project[]): void {
  openDialog(
    <ActionDialog
      title={t.add}
      verb={t.add}
      large
      fields={[nameField, projectField(projects), ...fields()]}
      preview={(v) => <Preview project={v.project} spec={toSpec(v)} />}
      command={(v) => novacron("firewall create", [v.name], { project: inProject(v.project), ...options(v) })}
      run={(v) => change("POST", urlPath`/v1/projects/${v.project}/firewalls`, { name: v.name, spec: checkedSpec(v) })}
    />,
  );
}

export function changeFirewall(firewall: Firewall): void {
  const { name, project, spec } = firewall;
  openDialog(
    <ActionDialog
      title={t.changeTitle(name)}
      verb={text.form.save}
      large
      fields={fields(spec)}
      preview={(v) => <Preview project={project} spec={toSpec(v)} />}
      command={(v) => novacron("firewall update", [name], { project: inProject(project), ...options(v) })}
      run={saveWithMerge({ shown: firewall, read: () => get<Firewall>(path(firewall)), fields: ({ spec }) => fields(spec), send: ({ etag, spec }, v) => change("PATCH", path(firewall), { spec: checkedSpec(v, spec), etag }) })}
    >
      <p>{t.changeEffect}</p>
    </ActionDialog>,
  );
}

export function deleteFirewall(firewall: Firewall): void {
  const { name, project, spec } = firewall;
  openDialog(
    <ActionDialog title={t.deleteTitle(name)} verb={text.form.delete} danger confirm={name} command={() => novacron("firewall delete", [name], { project: inProject(project) })} run={() => change("DELETE", path(firewall))}>
      <p>{ruleText(spec)}</p>
      <p>{t.deleteEffect}</p>
    </ActionDialog>,
  );
}
