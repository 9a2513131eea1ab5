// The menus of VMs and hosts, and the links that open them.
import type { Host, Vm } from "../api/schema";
import { useSources } from "../live/cell";
import { hostNamed, hosts, vmNamed, vms } from "../live/cluster";
import type { Rows } from "../live/rows";
import { text } from "../text/more";
import { type Point, openDialog } from "../ui/dialog";
import { Menu, menuPoint } from "../ui/menu";
import { useBlocker } from "../ui/outdated";
import { HOST_VERBS } from "./host-verbs";
import { type Verb, whyNot } from "./verb";
import { VM_VERBS } from "./vm-verbs";

interface Props<T extends Vm | Host> {
  title: string;
  verbs: Verb<T>[];
  rows: T[];
  cache: Rows<T>;
  at: Point;
}

function VerbMenu<T extends Vm | Host>({ title, verbs, rows: opened, cache, at }: Props<T>) {
  useSources(cache);
  const blocker = useBlocker();
  const rows = opened.map((row) => cache.get(row.id) ?? row);
  const offered = verbs.filter(({ allowed, many }) => allowed() && (many || rows.length === 1));
  const items = offered.map((verb) => ({ label: verb.label, danger: verb.danger, reason: blocker ? text.obstacles.blocked : whyNot(verb, rows), act: () => verb.run(rows) }));
  return <Menu title={title} items={items} at={at} />;
}

export const hasVmMenu = () => VM_VERBS.some(({ allowed }) => allowed());
export const actsOnManyVms = () => VM_VERBS.some(({ allowed, many }) => many && allowed());
export const hasHostMenu = () => HOST_VERBS.some(({ allowed }) => allowed());

export function openVmMenu(rows: Vm[], at: Point): void {
  if (hasVmMenu()) openDialog(<VerbMenu title={text.verbs.vms(rows)} verbs={VM_VERBS} rows={rows} cache={vms} at={at} />);
}

export function openHostMenu(rows: Host[], at: Point): void {
  if (hasHostMenu()) openDialog(<VerbMenu title={text.verbs.hosts(rows)} verbs={HOST_VERBS} rows={rows} cache={hosts} at={at} />);
}

/** Gives every link to a VM or host its menu. Tables handle their own rows first. */
export function listenForMenus(): void {
  const open = (event: MouseEvent | KeyboardEvent) => {
    const link = (event.target as Element).closest?.("a");
    const at = link?.origin === location.origin && menuPoint(event);
    if (!link || !at) return;
    const [, list, first, second, tab] = link.pathname.split("/");
    const vm = list === "vms" && !tab && hasVmMenu() && vmNamed(first, second);
    const host = list === "hosts" && hasHostMenu() && hostNamed(first);
    if (vm) openVmMenu([vm], at);
    else if (host) openHostMenu([host], at);
    else return;
    event.preventDefault();
  };
  addEventListener("contextmenu", open);
  addEventListener("keydown", open);
}
