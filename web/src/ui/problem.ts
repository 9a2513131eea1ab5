// Formats errors for users.
import { Refusal, undecided } from "../api/call";
import { text } from "../text";
import { said } from "./said";

/** Formats an error. Omits validation errors for `shownFields`, which appear at their fields. */
export function problem(error: unknown, shownFields: string[] = []): string {
  if (!(error instanceof Refusal)) return error instanceof Error ? error.message : String(error);
  if (error.status === 0) return undecided.get() ? text.form.undecided : text.form.unreachable;
  const left = Object.entries(error.fields).filter(([field]) => !shownFields.some((path) => matches(field, path)));
  return said(Object.keys(error.fields).length ? left.map(([field, what]) => `${field} ${what}`).join("; ") : error.message);
}

export const matches = (field: string, path: string) => field === path || field.endsWith(`.${path}`) || field.startsWith(`${path}.`);

export function fieldError(error: unknown, path: string): string | undefined {
  if (!(error instanceof Refusal)) return undefined;
  return Object.entries(error.fields).find(([field]) => matches(field, path))?.[1];
}

/** The placeholder for an object's page: loading, not found, or an error. */
export function absent(error: unknown, missing: string): string {
  if (error === undefined) return text.foot.connecting;
  return error instanceof Refusal && error.status === 404 ? missing : problem(error);
}
