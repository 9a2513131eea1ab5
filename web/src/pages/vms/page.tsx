// All VMs in a live table, with filter, sorting and bulk actions.
import { useCallback, useMemo, useState } from "preact/hooks";
import { actsOnManyVms, hasVmMenu, openVmMenu } from "../../act/menus";
import { VM_ACTIONS, actOnMany, isAllowed, isAvailable } from "../../act/vm";
import type { ListVmsResponse, Vm } from "../../api/schema";
import { hasGrant, hasRole } from "../../api/session";
import { vms } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { setQuery, urlPath, useQuery } from "../../nav/route";
import { text } from "../../text/more";
import { useFetch } from "../../ui/fetch";
import { Command, allProjects, novacron } from "../../ui/command";
import { Choices, Filter } from "../../ui/filter";
import { Heading } from "../../ui/heading";
import { MenuButton } from "../../ui/menu";
import { State, vmState } from "../../ui/state";
import { ActionGroup } from "../../ui/outdated";
import { selector, terms } from "../../ui/selector";
import { Table } from "../../ui/table";
import { count } from "../../ui/units";
import { columnsOf } from "./columns";
import { type Term, parse, toggle } from "./filter";
import { type Extras, NAMES, matching, needsExtras, useExtras } from "./matching";
import { suggest } from "./suggest";
import { ColumnsButton, ViewButton, useColumnIds } from "./views";

const t = text.vms;
const id = ({ id = "" }: Vm) => id;

/** Builds a server-side search from the words and the terms that the API supports. */
function search(parts: Term[]): string {
  const words = parts.filter(({ field, label, not }) => !field && !label && !not);
  const found = terms(parts.filter((part) => !words.includes(part)), NAMES).flatMap((term) => term ?? []);
  return `/v1/projects/-/vms?${new URLSearchParams({ "page.pageSize": "1000", query: words.map(({ values }) => values[0]).join(" "), "page.filter": found.join(" AND ") })}`;
}

/** Splits a selector into the CLI's options. In its `--selector`, `group=web` would mean a label. */
function listOptions(selector: string) {
  const all = selector.split(" AND ");
  const groups = all.filter((term) => term.startsWith("group="));
  return { selector: all.filter((term) => !groups.includes(term)).join(" AND "), group: groups[0]?.replace("group=", "") };
}

export function Vms() {
  const cached = useRows(vms);
  const [filter, order, columnIds] = [useQuery("q"), useQuery("order"), useColumnIds()];
  const parts = useMemo(() => parse(filter), [filter]);
  // If the cache does not hold all VMs, search on the server.
  const onServer = vms.truncated && parts.length > 0;
  const searched = useFetch<ListVmsResponse>(onServer ? search(parts) : undefined, { pollMs: 10_000 }).value?.vms;
  // No selector has the terms that need more than the VMs, so these rows suffice to find it.
  const plain = useMemo(() => matching(searched ?? cached, parts), [cached, parts, searched]);
  const selected = useMemo(() => (onServer ? undefined : selector(parts, NAMES, cached, plain)), [cached, parts, plain]);
  const extras = useExtras(parts, columnIds, order, selected);
  const rows = useMemo(() => (needsExtras(parts) ? matching(searched ?? cached, parts, extras) : plain), [plain, parts, extras]);
  const columns = useMemo(() => columnsOf(columnIds, extras), [columnIds, extras]);
  const [chosen, choose] = useState<Set<string>>(new Set());
  const picked = chosen.size ? rows.filter((vm) => chosen.has(id(vm))) : [];
  const suggestions = useCallback((term: string, before: string) => suggest(matching(cached, parse(before), extras), term), [cached, extras]);
  const ready = vms.complete && !extras.pending;
  return (
    <>
      <Heading title={text.pages.vms ?? ""} actions={hasRole("operator") && <NewVm />}>
        <span>{vms.truncated ? t.truncated(vms.size) : ready && t.count(rows.length, cached.length)}</span>
        {selected !== undefined && <a href={selected ? urlPath`/vms/usage?selector=${selected}` : "/vms/usage"}>{text.charts.title}</a>}
        {!hasGrant() && <a href="/vms/deleted">{t.deleted}</a>}
      </Heading>
      <div class={`toolbar ${picked.length ? "selecting" : ""}`}>
        <Filter label={t.filter} suggest={suggestions} />
        <ViewButton />
        {picked.length ? <Selected vms={picked} selector={picked.length === rows.length && !listOptions(selected ?? "").group ? selected : undefined} clear={() => choose(new Set())} /> : <States vms={cached} filter={filter} extras={extras} />}
        {selected !== undefined && <Command line={novacron(allProjects("vm list"), [], listOptions(selected))} />}
      </div>
      <Table
        name={text.pages.vms ?? ""}
        columns={columns}
        rows={rows}
        id={id}
        order="name"
        selection={actsOnManyVms() ? { chosen, choose } : undefined}
        menu={hasVmMenu() ? openVmMenu : undefined}
        corner={<ColumnsButton />}
        empty={ready ? <EmptyState filtered={cached.length > 0} /> : <p>{t.loading}</p>}
      />
    </>
  );
}

const NewVm = () => (
  <a class="button main" href="/vms/new" data-key="c">
    {text.create.title}
  </a>
);

function EmptyState({ filtered }: { filtered: boolean }) {
  if (!filtered) return hasGrant() ? <p>{t.noneGranted}</p> : <a href="/vms/new">{text.create.first}</a>;
  return (
    <p>
      {t.none}{" "}
      <button type="button" class="quiet" onClick={() => setQuery({ q: "" })}>
        {t.all}
      </button>
    </p>
  );
}

/** A button for each phase, with the number of its VMs that match the rest of the filter. */
function States({ vms, filter, extras }: { vms: Vm[]; filter: string; extras: Extras }) {
  const rest = toggle(filter, "state", "");
  const counts = useMemo(() => {
    const counts = new Map<string, number>();
    for (const vm of matching(vms, parse(rest), extras)) counts.set(vmState(vm), (counts.get(vmState(vm)) ?? 0) + 1);
    return [...counts].sort(([, a], [, b]) => b - a);
  }, [vms, rest, extras]);
  const current = /(?:^|\s)state:(\S+)/.exec(filter)?.[1] ?? "";
  const choices = counts.map(([phase, part]) => ({
    value: phase,
    label: (
      <>
        <State state={phase} /> <b>{count(part)}</b>
      </>
    ),
  }));
  return <Choices name={text.columns.state} choices={choices} current={current} choose={(phase) => setQuery({ q: toggle(filter, "state", phase) })} />;
}

function Selected({ vms, selector, clear }: { vms: Vm[]; selector?: string; clear: () => void }) {
  return (
    <ActionGroup class="selected" label={t.selected(vms.length)}>
      <b>{t.selected(vms.length)}</b>
      {VM_ACTIONS.filter((action) => isAllowed(action) && vms.some((vm) => isAvailable(action, vm))).map((action) => (
        <button key={action} type="button" class={action === "delete" ? "danger-text" : ""} onClick={() => actOnMany(action, vms, selector)}>
          {text.vmActions.verbs[action]}
        </button>
      ))}
      <MenuButton name={text.verbs.vms(vms)} open={(at) => openVmMenu(vms, at)} />
      <button type="button" class="quiet" onClick={clear}>
        {t.clear}
      </button>
    </ActionGroup>
  );
}
