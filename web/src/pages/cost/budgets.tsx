// The budgets of all projects and providers, and the projects' policies for advice.
import type { Budget, ListProjectsResponse, ListProvidersResponse } from "../../api/schema";
import { session } from "../../api/session";
import { text } from "../../text/more";
import { AdminButton } from "../../ui/admin-button";
import { useFetch } from "../../ui/fetch";
import { type Column, Table } from "../../ui/table";
import { money } from "../../ui/units";
import { Policies } from "../advice/policy";
import { BudgetBar, changeBudget, ownerOf, ownerPath } from "./budget";
import { REFRESH } from "./use-costs";

const t = text.budgets;

export const useProjects = () => useFetch<ListProjectsResponse>("/v1/projects?page.pageSize=1000", REFRESH).value?.projects ?? [];
/** Returns the providers; none for the credential of a project. */
export const useProviders = () => useFetch<ListProvidersResponse>(session.get()?.project ? undefined : "/v1/providers?page.pageSize=1000", REFRESH).value?.providers ?? [];

export const budgetsOf = (owners: { budget?: Budget }[]) => owners.flatMap(({ budget }) => budget ?? []);

const amount = (id: "spentMicros" | "takenMicros" | "takenNextMonthMicros", name: string): Column<Budget> => ({
  id,
  name,
  number: true,
  wide: id !== "takenMicros",
  sortKey: (row) => Number(row[id] ?? 0),
  cell: (row) => money(row[id]),
});

const COLUMNS: Column<Budget>[] = [
  { id: "name", name: text.columns.name, share: 1.2, sortKey: ownerOf, cell: (row) => <a href={ownerPath(row)}>{ownerOf(row)}</a> },
  amount("spentMicros", t.spent),
  amount("takenMicros", t.committed),
  amount("takenNextMonthMicros", t.next),
  { id: "share", name: t.share, share: 1.6, wide: true, cell: (row) => <BudgetBar budget={row} /> },
  { id: "budget", name: t.budget, number: true, sortKey: ({ budgetMicros }) => Number(budgetMicros ?? -1), cell: ({ budgetMicros }) => budgetMicros && money(budgetMicros) },
  { id: "actions", name: text.operations.actions, share: 0.7, cell: (row) => <AdminButton label={text.vm.change} act={() => changeBudget(row)} /> },
];

export function Budgets() {
  const projects = useProjects();
  const owners = { projects: budgetsOf(projects), providers: budgetsOf(useProviders()) };
  return (
    <>
      <p class="hint lead">{t.what}</p>
      {Object.entries(owners).map(
        ([id, rows]) =>
          rows.length > 0 && (
            <section key={id}>
              <h2>{text.pages[id]}</h2>
              <Table secondary name={text.pages[id] ?? ""} columns={COLUMNS} rows={rows} id={ownerOf} order="name" />
            </section>
          ),
      )}
      {projects.length > 0 && <Policies projects={projects} />}
    </>
  );
}
