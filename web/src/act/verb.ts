// A verb is an action as menus and the search offer it.

export interface Verb<T> {
  /** The word that users type in the search. */
  id: string;
  label: string;
  /** Whether the user's role has it at all. */
  allowed: () => boolean;
  danger?: boolean;
  /** Whether it takes several objects. */
  many?: boolean;
  /** Returns why it is not possible for this object now. */
  obstacle?: (row: T) => string | false | undefined;
  run: (rows: T[]) => void;
}

/** Returns why a verb is possible for none of the objects; `undefined` if it is for some. */
export function whyNot<T>({ obstacle }: Verb<T>, rows: T[]): string | undefined {
  const reasons = rows.map((row) => obstacle?.(row) || undefined);
  return reasons.includes(undefined) ? undefined : reasons[0];
}

/** Adapts an action on one object to a verb's `run`. */
export const one =
  <T>(act: (row: T) => void) =>
  ([row]: T[]) =>
    row && act(row);
