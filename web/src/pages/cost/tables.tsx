// The tables of a month's costs.
import type { Cost, ListCostsResponse, ListUseResponse } from "../../api/schema";
import { vms } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { useFetch } from "../../ui/fetch";
import { type Column, Table } from "../../ui/table";
import { money, monthly, roundMoney } from "../../ui/units";
import { CpuUse } from "../vms/columns";
import { USAGE_VMS_MAX, cpuShare, usageByVm } from "../vms/matching";
import { BudgetBar } from "./budget";
import { dayName } from "./money";
import { type Grouping, expected, isCurrent, rowName, spent, sum } from "./rows";
import { useCosts } from "./use-costs";

const t = text.cost;
const DEAREST = 6;

/** The rows of one grouping with their total, for the month or for one day of it. */
export function CostTable({ costs, by, day }: { costs: ListCostsResponse; by: Grouping; day: number }) {
  const rows = costs.costs ?? [];
  const title = day ? t.on(t.groups[by], dayName(costs.month, day)) : t.groups[by];
  const current = isCurrent(costs);
  const showsBudgets = current && !day && by === "project";
  const name = (row: Cost) => (by === "project" && !row.unused && !row.deleted ? <a href={urlPath`/projects/${row.project}`}>{row.project}</a> : <span title={rowName(row, by)}>{rowName(row, by)}</span>);
  const amounts = (id: string, name: string, amount: typeof spent): Column<Cost> => ({ id, name, number: true, cell: (row) => money(amount(row, day)), total: money(sum(rows, (row) => amount(row, day))) });
  const budgets: Column<Cost>[] = [
    { id: "share", name: text.budgets.share, share: 1.3, wide: true, cell: ({ unused, deleted, budget }) => !unused && !deleted && <BudgetBar budget={budget} /> },
    { id: "budget", name: text.budgets.budget, number: true, share: 0.8, wide: true, cell: ({ budget }) => budget?.budgetMicros && roundMoney(budget.budgetMicros) },
  ];
  const columns: Column<Cost>[] = [
    { id: "name", name: t.groupings[by], share: 1.7, cell: name, total: t.columns.total },
    amounts("spent", current ? t.columns.soFar : t.columns.cost, spent),
    ...(current ? [amounts("expected", t.columns.expected, expected)] : []),
    ...(showsBudgets ? budgets : []),
  ];
  return (
    <section>
      <h2>{title}</h2>
      <Table secondary name={title} columns={columns} rows={rows} id={(row) => rowName(row, by)} />
      {showsBudgets && <p class="hint wide">{t.rentedOnly}</p>}
    </section>
  );
}

/** The VMs with the highest current price, beside their CPU usage. */
export function DearestVms() {
  const rows = useCosts({ by: "vm", limit: String(DEAREST) }).value;
  const cached = useRows(vms);
  const uses = usageByVm(useFetch<ListUseResponse>(vms.complete && cached.length <= USAGE_VMS_MAX ? "/v1/use/vms" : undefined, { pollMs: 60_000 }).value?.uses);
  const use = (row: Cost) => {
    const vm = cached.find(({ project, name }) => project === row.project && name === row.vm);
    return vm && uses.size > 0 && <CpuUse share={cpuShare(vm, uses)} />;
  };
  const columns: Column<Cost>[] = [
    { id: "vm", name: text.columns.name, share: 1.5, cell: ({ project, vm }) => <a href={urlPath`/vms/${project}/${vm}`} title={text.search.within("vm", project)}>{vm}</a> },
    { id: "month", name: text.columns.month, number: true, cell: ({ microsPerHour }) => monthly(microsPerHour) },
    { id: "use", name: text.columns.use, share: 1.4, cell: use },
  ];
  return (
    <section>
      <h2>{t.dearest}</h2>
      <Table secondary name={t.dearest} columns={columns} rows={rows?.costs ?? []} id={({ project, vm }) => `${project}/${vm}`} empty={rows && <p>{t.noVms}</p>} />
      <p class="below">
        <a href="/vms?order=-cost">{t.allVms}</a>
      </p>
    </section>
  );
}
