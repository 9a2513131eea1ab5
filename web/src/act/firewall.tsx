// Creates, changes and deletes firewalls.
import { ApiError, change } from "../api/call";
import type { Firewall, FirewallSpec } from "../api/schema";
import type { Codec } from "../edit/codec";
import { edit } from "../edit/dialog";
import type { Adjustment, Control } from "../edit/form";
import { vms } from "../live/cluster";
import { useRows } from "../live/rows";
import { urlPath } from "../nav/route";
import { PAIRS, fromLines, toLines, words } from "../pages/create/pairs";
import { ruleText, selects } from "../pages/networks/data";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";

const t = text.firewalls;
const path = ({ project, name }: Firewall) => urlPath`/v1/projects/${project}/firewalls/${name}`;

const SOURCE_VMS: Control<NonNullable<FirewallSpec["from"]>> = {
  fields: (from) => [
    { name: "from", label: t.from, kind: "pairs", format: PAIRS, value: toLines(from?.labels), path: "spec.from" },
    { name: "fromAll", label: t.fromAll, kind: "check", value: from && !from.labels ? "true" : "" },
  ],
  read: ({ from, fromAll }) => (from?.trim() ? { labels: fromLines(from) } : fromAll ? {} : undefined),
};

const listOf = (typed: string | undefined, everything: string) => (typed?.trim().toLowerCase() === everything ? undefined : words(typed));

/** A list for which a word stands for everything. */
const listCodec = (everything: string): Codec<string[]> => ({ show: (items) => items.join(" "), parse: (typed) => listOf(typed, everything) });

const FIELDS: Record<string, Adjustment> = { from: { control: SOURCE_VMS }, ports: { codec: listCodec("all") }, fromPrefixes: { codec: listCodec("any") } };

const hasSources = ({ from, fromPrefixes }: FirewallSpec) => Boolean(from || fromPrefixes?.length);

/** The rule as it is typed. */
const toSpec = (v: Values): FirewallSpec => ({
  to: fromLines(v.to),
  from: SOURCE_VMS.read(v, undefined) as FirewallSpec["from"],
  fromPrefixes: listOf(v.fromPrefixes, "any"),
  ports: listOf(v.ports, "all"),
});

/** Throws if the form lets in both all VMs and only some, or if an emptied list would let in more than `old`. */
function check(v: Values, old: FirewallSpec = {}): void {
  if (v.fromAll && v.from?.trim()) throw ApiError.invalid("spec.from", t.notBoth);
  if (old.ports?.length && !v.ports?.trim()) throw ApiError.invalid("spec.ports", t.emptiedPorts);
  if (hasSources(old) && !hasSources(toSpec(v)) && !v.fromPrefixes?.trim()) throw ApiError.invalid("spec.from_prefixes", t.emptiedSources);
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

/** Opens the dialog to change a firewall, or to create one. */
export function setFirewall(firewall?: Firewall): void {
  edit({
    kind: "firewall",
    object: firewall,
    title: firewall ? t.changeTitle(firewall.name) : t.add,
    verb: firewall ? text.form.save : t.add,
    large: true,
    adjust: FIELDS,
    check: (values) => check(values, firewall?.spec),
    preview: (values) => <Preview project={firewall?.project ?? values.project} spec={toSpec(values)} />,
    children: firewall && <p>{t.changeEffect}</p>,
  });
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
