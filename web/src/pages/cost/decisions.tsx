// Open decisions about money: budgets that run out, prices that are held back, advice, and hosts without a price.
import type { ComponentChildren } from "preact";
import { acceptPrices, doubtsOf } from "../../act/price";
import type { Budget, ListAdviceResponse, Project, Provider } from "../../api/schema";
import { hasRole } from "../../api/session";
import { text } from "../../text/more";
import { ActionGroup } from "../../ui/outdated";
import { StateIcon } from "../../ui/state";
import { money, percent } from "../../ui/units";
import { planBound, planTitle } from "../advice/data";
import { ChangeBudget, ownerOf, ownerPath } from "./budget";
import { budgetsOf, useProjects, useProviders } from "./budgets";
import { lastDay } from "./money";

const t = text.decisions;
const SHOWN = 3;
/** The share of a budget from which it is listed. */
const NEARLY = 0.8;

interface Decision {
  id: string;
  level: "critical" | "warning" | "info";
  title: string;
  effect: string;
  actions: ComponentChildren;
}

const link = (label: string, address: string) => (
  <a class="button" href={address}>
    {label}
  </a>
);

/** A budget must cover this month and the next, so the higher amount decides. */
const mostTaken = (budget: Budget) => Math.max(Number(budget.takenMicros ?? 0), Number(budget.takenNextMonthMicros ?? 0));
const share = (budget: Budget) => (budget.budgetMicros === undefined || !mostTaken(budget) ? 0 : mostTaken(budget) / Number(budget.budgetMicros));

function aboutBudget(budget: Budget): Decision {
  const [name, taken, limit, over] = [ownerOf(budget), money(mostTaken(budget)), money(budget.budgetMicros), share(budget) > 1];
  const use = mostTaken(budget) > Number(budget.takenMicros ?? 0) ? t.useNext(taken, limit) : t.use(taken, limit, lastDay(budget.month));
  return {
    id: ownerPath(budget),
    level: over ? "critical" : "warning",
    title: over ? t.exceeded(name) : t.committedShare(name, percent(Math.floor(100 * share(budget)), 100)),
    effect: `${use} ${over ? t.over : t.nearly}`,
    actions: (
      <>
        <ChangeBudget budget={budget} />
        {budget.project ? link(t.showVms, `/vms?q=project:${budget.project}&order=-cost`) : link(text.problems.open, ownerPath(budget))}
      </>
    ),
  };
}

const aboutDoubts = (provider: Provider): Decision => ({
  id: `prices ${provider.name}`,
  level: "warning",
  title: t.doubted(provider.name ?? ""),
  effect: t.doubts(doubtsOf(provider)),
  actions: hasRole("admin", "cluster") && (
    <button type="button" onClick={() => acceptPrices(provider)}>
      {text.prices.accept}
    </button>
  ),
});

const aboutPause = ({ name }: Project): Decision => ({
  id: `paused ${name}`,
  level: "warning",
  title: text.advicePolicy.pausedTitle(name),
  effect: text.advicePolicy.pausedEffect,
  actions: link(text.problems.open, `/projects/${name}`),
});

/** Lists the most urgent decisions. `unpriced` is the number of own hosts without a price. */
export function Decisions({ plan, unpriced }: { plan?: ListAdviceResponse; unpriced: number }) {
  const [projects, providers] = [useProjects(), useProviders()];
  const budgets = budgetsOf([...projects, ...providers]).filter((budget) => share(budget) >= NEARLY);
  const all = [...budgets.sort((a, b) => share(b) - share(a)).map(aboutBudget), ...providers.filter((provider) => doubtsOf(provider).length).map(aboutDoubts)];
  all.push(...projects.filter(({ advice }) => advice?.paused).map(aboutPause));
  if (plan?.changes) all.push({ id: "advice", level: "info", title: planTitle(plan), effect: planBound(plan), actions: link(text.advice.show, "/cost/advice") });
  if (unpriced) all.push({ id: "hosts", level: "info", title: t.unpriced(unpriced), effect: t.unpricedEffect, actions: link(t.showPrices, "/cost/prices") });
  if (!all.length) return null;
  return (
    <ul class="problems" aria-label={t.label}>
      {all.slice(0, SHOWN).map(({ id, level, title, effect, actions }) => (
        <li key={id} class={`problem ${level}`}>
          <StateIcon state={level} />
          <div>
            <h2>{title}</h2>
            <p>{effect}</p>
          </div>
          <ActionGroup>{actions}</ActionGroup>
        </li>
      ))}
    </ul>
  );
}
