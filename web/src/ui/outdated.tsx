// Warns when a page's data is outdated, and disables its actions while changes are impossible.
import type { ComponentChildren } from "preact";
import { useSources } from "../live/cell";
import { asOf, cluster, missing, trust } from "../live/known";
import { text } from "../text";
import { problem } from "./problem";
import { failures } from "./asked";
import { ago, clockTime, now } from "./time";

const t = text.known;

/** `As of 14:03, 40s ago`; empty if unknown. */
export const age = (at: number) => (at ? t.at(clockTime(at), ago(new Date(at).toISOString())) : "");

/** Why nothing can be changed now. */
export function useObstacle(): string | undefined {
  useSources(trust, cluster);
  if (trust.get() === "silent") return t.silent;
  return trust.get() === "frozen" ? t.frozen(missing(cluster.get()?.nodes).map(({ node }) => node.name)) : undefined;
}

/** Why the page is outdated, and since when. */
function reason(obstacle?: string): [why: string, at: number] | undefined {
  if (obstacle) return [trust.get() === "frozen" ? `${obstacle} ${t.guests}` : obstacle, asOf()];
  if (trust.get() === "deaf") return [t.deaf, asOf()];
  const [first] = [...failures.get().values()].sort((a, b) => (a.at ?? 0) - (b.at ?? 0));
  return first && [`${t.unread} ${problem(first.error)}`, first.at ?? 0];
}

export function Outdated() {
  const obstacle = useObstacle();
  useSources(failures, now);
  const why = reason(obstacle);
  if (!why) return null;
  return (
    <p class="message outdated">
      <span role="status">{why[0]}</span> <small>{age(why[1])}</small>
    </p>
  );
}

interface Props {
  class?: string;
  /** An accessible name for the buttons' subject, for tables in which every row has the same buttons. */
  label?: string;
  children: ComponentChildren;
}

/** A group of action buttons. While changes are impossible they are disabled, with the reason as a tooltip. */
export function Deeds({ class: style = "actions", label, children }: Props) {
  const obstacle = useObstacle();
  return (
    <fieldset class={style} aria-label={label} disabled={obstacle !== undefined} title={obstacle}>
      {children}
    </fieldset>
  );
}
