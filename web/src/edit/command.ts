// The CLI command that does the same as a form. Where the CLI has no option for a value, it is the request itself.
import type { Request } from "../api/call";
import { KINDS, type KindName } from "../api/kinds";
import { type Options, novacron } from "../ui/command";
import type { Values } from "../ui/draft";
import { COMMANDS, type Typed } from "./commands";
import type { Form } from "./form";
import type { Json } from "./kind";
import type { Edit } from "./request";

interface Filled {
  kind: KindName;
  form: Form;
  values: Values;
  edits: Edit[];
  /** The object, or the key of a new one. */
  key: Json;
  request: Request & { body: Json };
}

/** Returns the inputs that a command must name: the edited ones, and all that have a value if it replaces or restates the object. */
function typedInputs({ form, values, edits }: Filled, { replaces = false, restates = false } = {}): Typed[] {
  const typed = (path: string, value: unknown): Typed => ({ path, text: values[path]?.trim() ?? "", value, edits: edits.filter(({ input }) => input.path === path), values, isNew: form.isNew });
  if (!replaces && !restates && !form.isNew) return [...new Map(edits.map(({ input, after }) => [input.path, typed(input.path, after)])).values()];

  return form.entries.flatMap(({ input, shown, read, before }) => {
    const isEdited = form.isNew || edits.some((edit) => edit.input.path === input.path);
    const applies = shown.every(({ when }) => when?.(values) ?? true);
    const value = !applies ? undefined : isEdited ? read(values, before) : before;
    const isReset = restates && isEdited && applies && !form.isNew;
    return !isReset && (value === undefined || value === input.default) ? [] : typed(input.path, value);
  });
}

/** Returns the command, or nothing if it would have to show a secret. */
export function commandOf(filled: Filled): string {
  const { kind, form, values, edits, key, request } = filled;
  const command = COMMANDS[kind];
  const [verb, names, base] = command?.start(key as Values, form.isNew, values) ?? [];

  const inputs = typedInputs(filled, command).filter(({ path }) => !KINDS[kind].key.includes(path));
  const spelled = inputs.map((typed) => command?.options[typed.path]?.(typed));
  if (verb && !spelled.includes(undefined)) return novacron(verb, names, Object.assign({}, base, ...spelled) as Options);

  if (edits.some(({ input }) => input.secret)) return "";

  // Like the CLI's own commands, it does not depend on the version that this page has.
  return novacron("api", [request.path], { method: request.method, json: JSON.stringify(request.body, (field, value: unknown) => (field === "etag" ? undefined : value)) });
}
