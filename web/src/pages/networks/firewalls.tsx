// All firewalls, and the VMs that none of them protects.
import { useMemo } from "preact/hooks";
import { setFirewall } from "../../act/firewall";
import type { Firewall, Vm } from "../../api/schema";
import { hasRole } from "../../api/session";
import { vms } from "../../live/cluster";
import { groupBy } from "../../live/group";
import { useRows } from "../../live/rows";
import { useQuery } from "../../nav/route";
import { text } from "../../text/more";
import { Command, allProjects, novacron } from "../../ui/command";
import { Filter } from "../../ui/filter";
import { selector } from "../../ui/selector";
import { type Term, matchesFilter, parse } from "../vms/filter";
import { matching } from "../vms/matching";
import { ruleText, selects, useFirewalls } from "./data";
import { Head } from "./head";
import { Members, membersOf } from "./members";
import { Rules } from "./rules";

const t = text.firewalls;

function matches(parts: Term[], { name, project, spec, protectedVms, sourceVms }: Firewall): boolean {
  const words = [name, project, ruleText(spec), ...(protectedVms?.names ?? []), ...(sourceVms?.names ?? [])];
  return matchesFilter(parts, { words: words.join(" ").toLowerCase(), fields: { project, name }, labels: spec.to });
}

export function Firewalls() {
  const all = useFirewalls();
  const filter = useQuery("q");
  const parts = useMemo(() => parse(filter), [filter]);
  const rows = (all ?? []).filter((firewall) => matches(parts, firewall));
  const selected = selector(parts, { project: "project", name: "name" }, all ?? [], rows);
  const actions = hasRole("operator") && (
    <button type="button" class="main" data-key="c" onClick={() => setFirewall()}>
      {t.add}
    </button>
  );
  return (
    <>
      <Head tab="firewalls" about={t.what} actions={actions} />
      <div class="toolbar">
        <Filter label={t.filter} />
        {selected !== undefined && <Command line={novacron(allProjects("firewall list"), [], { selector: selected })} />}
      </div>
      <section>
        <h2 class="unseen">{text.networks.parts.firewalls}</h2>
        {rows.length ? <Rules firewalls={rows} /> : <p class="hint">{!all ? text.vms.loading : all.length ? text.vms.none : t.none}</p>}
      </section>
      {all && <OpenVms firewalls={all} parts={parts} />}
    </>
  );
}

/** Returns a test that remembers its results, because most VMs stay the same between two renderings. */
function openTest(firewalls: Firewall[]): (vm: Vm) => boolean {
  const [byProject, results] = [groupBy(firewalls, ({ project }) => project), new WeakMap<Vm, boolean>()];
  return (vm) => {
    if (!results.has(vm)) results.set(vm, !byProject.get(vm.project)?.some(({ project, spec }) => selects(project, spec.to, vm)));
    return Boolean(results.get(vm));
  };
}

/** It does not use the VMs' field `firewalls`, which changes without an event of the VM. */
function OpenVms({ firewalls, parts }: { firewalls: Firewall[]; parts: Term[] }) {
  const all = useRows(vms);
  const isOpen = useMemo(() => openTest(firewalls), [firewalls]);
  const open = useMemo(() => all.filter((vm) => vm.nicAddresses && isOpen(vm)), [all, isOpen]);
  const shown = useMemo(() => matching(open, parts), [open, parts]);
  const rows = useMemo(() => shown.flatMap(membersOf), [shown]);
  return (
    <section>
      <header>
        <h2>{t.open}</h2>
        <span class="hint">{vms.truncated ? text.vms.truncated(vms.size) : vms.complete && text.vms.count(shown.length, open.length)}</span>
      </header>
      <p class="hint">{t.openHint}</p>
      <Members name={t.open} layout="open" rows={rows} empty={!vms.complete ? text.vms.loading : open.length ? text.vms.none : t.noneOpen} />
    </section>
  );
}
