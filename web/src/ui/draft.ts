// Keeps a form's input until it is submitted or cancelled, so that it survives a lost session or a reload.
import { useState } from "preact/hooks";
import type { FieldSpec } from "./field";

export type Values = Record<string, string>;

interface Draft {
  /** Only the edited fields, because other users may change the rest meanwhile. */
  typed: Values;
  /** Whether the form has opened with edits from an earlier visit. */
  isRestored: boolean;
  set: (field: Pick<FieldSpec, "name" | "kind" | "value">, value: string) => void;
  discard: () => void;
}

const stored = (key: string): Values => JSON.parse(sessionStorage.getItem(key) ?? "{}") as Values;

/** The current values of all fields: the edited value, or else the initial one. */
export const filled = (fields: FieldSpec[], typed: Values): Values => ({ ...Object.fromEntries(fields.map(({ name, value = "" }) => [name, value])), ...typed });

/**
 * Keeps a form's edits in the tab's storage. Secrets, files and the edits of a form without a name stay in memory only.
 * `preset` replaces the stored edits.
 */
export function useDraft(form: string | undefined, preset?: Values): Draft {
  // Forms of different objects may have the same title, so the key includes the URL.
  const [key] = useState(() => `draft:${location.pathname}${location.search} ${form}`);
  const [typed, setTyped] = useState(() => preset ?? stored(key));
  const [isRestored] = useState(!preset && Object.keys(typed).length > 0);
  const set: Draft["set"] = ({ name, kind, value: first = "" }, value) => {
    const put = ({ [name]: _, ...others }: Values) => (value === first ? others : { ...others, [name]: value });
    setTyped(put);
    if (form && kind !== "secret" && kind !== "file") sessionStorage.setItem(key, JSON.stringify(put(stored(key))));
  };
  return { typed, isRestored, set, discard: () => sessionStorage.removeItem(key) };
}
