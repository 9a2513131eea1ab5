// One budget of a project or provider: its bar, its figures, and the dialog to change it.
import type { Budget } from "../../api/schema";
import { hasRole } from "../../api/session";
import { edit } from "../../edit/dialog";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { AdminButton } from "../../ui/admin-button";
import { Facts } from "../../ui/facts";
import { ActionGroup } from "../../ui/outdated";
import { money } from "../../ui/units";
import { lastDay, moneyField } from "./money";

const t = text.budgets;

export const ownerOf = ({ project, provider }: Budget) => project || provider || "";
/** The path of the owner's page, and below `/v1` that of its API resource. */
export const ownerPath = (budget: Budget) => (budget.project ? urlPath`/projects/${budget.project}` : urlPath`/providers/${budget.provider}`);

export function changeBudget(budget: Budget): void {
  edit({
    kind: budget.project ? "project" : "provider",
    object: { name: ownerOf(budget), budget },
    title: t.title(ownerOf(budget)),
    only: (path) => path === "budget.budgetMicros",
    adjust: { "budget.budgetMicros": moneyField(t.format) },
    children: (
      <p>
        {t.committed}: {t.until(money(budget.takenMicros), lastDay(budget.month))}. {t.effect}
      </p>
    ),
  });
}

/** The button that changes a budget, for the cluster's admins. */
export const ChangeBudget = ({ budget }: { budget: Budget }) =>
  hasRole("admin", "cluster") ? (
    <button type="button" onClick={() => changeBudget(budget)}>
      {t.change}
    </button>
  ) : null;

/** A bar of what is spent, what is committed besides, and in red what exceeds the budget. */
export function BudgetBar({ budget }: { budget?: Budget }) {
  if (budget?.budgetMicros === undefined) return <small>{t.none}</small>;
  const [limit, spent, taken] = [Number(budget.budgetMicros), Number(budget.spentMicros ?? 0), Number(budget.takenMicros ?? 0)];
  const parts = { spent: Math.min(spent, limit), taken: Math.min(taken, limit) - Math.min(spent, limit), over: taken - limit };
  const label = t.bar(money(spent), money(taken), money(limit));
  return (
    <span class="budget" role="img" aria-label={label} title={label}>
      {Object.entries(parts).map(([style, amount]) => amount > 0 && <span key={style} class={style} style={{ width: `${(100 * amount) / Math.max(limit, taken)}%` }} />)}
    </span>
  );
}

/** The section of a project's or provider's page that says what is committed, and until when. */
export function BudgetSection({ budget, costLabel }: { budget?: Budget; costLabel?: string }) {
  if (!budget?.month) return null;
  const limited = budget.budgetMicros !== undefined;
  return (
    <section>
      <header>
        <h2>{t.section}</h2>
        <ActionGroup>
          <AdminButton label={t.change} act={() => changeBudget(budget)} />
        </ActionGroup>
      </header>
      <Facts
        of={[
          [t.field, limited ? money(budget.budgetMicros) : t.none],
          [t.share, limited && <BudgetBar budget={budget} />],
          [t.spent, money(budget.spentMicros)],
          [t.committed, t.until(money(budget.takenMicros), lastDay(budget.month))],
          [t.next, money(budget.takenNextMonthMicros)],
          [t.label, costLabel],
        ]}
      />
    </section>
  );
}
