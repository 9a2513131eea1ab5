// Makes a form from the inputs of a kind, and finds the edits in what the user has typed.
import { KINDS, type KindName } from "../api/kinds";
import { INPUT_TEXTS, type InputText } from "../text/inputs";
import { text } from "../text/more";
import { type Values, filled } from "../ui/draft";
import type { FieldSpec } from "../ui/field";
import type { Group } from "../ui/groups";
import { type Codec, codecOf } from "./codec";
import { type Input, type Json, parentOf, steps, valueAt } from "./kind";
import type { Edit } from "./request";

const t = text.editing;

/** Several fields for one input. */
export interface Control<T = never> {
  fields: (value: T | undefined) => FieldSpec[];
  read: (values: Values, before: T | undefined) => unknown;
}

/** The properties in which an input's field differs from the usual one. */
export type Adjustment = Partial<FieldSpec> & {
  codec?: Codec;
  control?: Control;
  /** Choices besides the objects that the input can name. */
  moreOptions?: [string, string][];
};

export interface FormSpec {
  kind: KindName;
  /** The object to change; absent for a new one. */
  object?: object;
  /** Selects the inputs of this form by their paths. */
  only?: (path: string) => boolean;
  adjust?: Record<string, Adjustment>;
  /** The texts that a new object begins with. */
  initial?: Values;
}

/** An input with its value in the object, and its fields. */
export interface Entry extends Control<unknown> {
  input: Input;
  before: unknown;
  shown: FieldSpec[];
}

export interface Form {
  isNew: boolean;
  entries: Entry[];
  /** The first one is open. */
  groups: Group[];
}

const snake = (path: string) => path.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

/** Whether an input has a value that the form cannot show. */
const isWithheld = ({ read, secret }: Input, object: object) => (read ? ((object as { hidden?: string[] }).hidden ?? []).includes(snake(read)) : secret);

/** The choices of a list with their texts. One without a text is shown as it is. */
function optionsOf({ choices }: Input, named?: FieldSpec["options"]): FieldSpec["options"] {
  const others = choices?.filter((choice) => !named?.some(([value]) => value === choice)) ?? [];
  return named || choices ? [...(named ?? []), ...others.map((choice): [string, string] => [choice, choice])] : undefined;
}

/** Returns the control that has one field. */
function singleField(input: Input, codec: Codec, [label, hint, more]: InputText, { kind, object, initial }: FormSpec, adjusted: Partial<FieldSpec>): Control<unknown> {
  const { path, type, required, within, change } = input;
  const options = optionsOf(input, adjusted.options ?? more?.options);
  const show = (value: unknown) => (value === undefined ? "" : codec.show(value as never));
  const usual = type === "bool" ? "" : show(input.default);
  const isKey = KINDS[kind].key.includes(path);
  const isRequired = Boolean(required && !within);

  const field: FieldSpec = {
    name: path,
    label,
    hint: [hint, object && t.changes[change]].filter(Boolean).join(" ") || undefined,
    required: isRequired,
    placeholder: object && isWithheld(input, object) && type !== "bool" ? t.withheld : (more?.placeholder ?? ((!input.keptIfAbsent && usual) || undefined)),
    // Errors name the field of the request.
    path: isKey ? Object.entries(KINDS[kind].create.key).find(([, attribute]) => attribute === path)?.[0] : input.remove ? input.update : path,
    ...codec.field,
    ...(options && { kind: "select" }),
    ...adjusted,
    options,
  };

  // Responses leave out zeros and defaults.
  const absent = options ? usual || ((isRequired && !object && options[0]?.[0]) || "") : object && isRequired && type === "number" ? show(0) : "";
  const isZero = (value: unknown) => value === 0 && !isRequired && input.label !== "optional";

  return {
    fields: (value) => [{ ...field, value: value === undefined || isZero(value) ? ((object ? undefined : initial?.[path]) ?? absent) : show(value) }],
    read: ({ [path]: typed = "" }) => (typed.trim() ? codec.parse(typed) : undefined),
  };
}

function entryOf(input: Input, words: InputText, spec: FormSpec): Entry | undefined {
  const isOffered = spec.object ? input.update : input.create || KINDS[spec.kind].key.includes(input.path);
  if (!isOffered || !(spec.only?.(input.path) ?? true)) return undefined;

  const { codec = codecOf(input), control, ...adjusted } = spec.adjust?.[input.path] ?? {};
  const found = (control as Control<unknown> | undefined) ?? (codec && singleField(input, codec, words, spec, adjusted));
  const before = spec.object && input.read ? valueAt(spec.object, steps(input.read)) : undefined;
  return found && { ...found, input, before, shown: found.fields(before) };
}

/** Finds an input, or the object that has this path. */
function inputAt(inputs: Input[], path: string): Input | undefined {
  const inner = inputs.find(({ within }) => within === path);
  return inner ? parentOf(inner) : inputs.find((input) => input.path === path);
}

/** Returns the form with the inputs that a creation or an update takes. Inputs without a text come last, under their paths. */
export function formOf(spec: FormSpec): Form {
  const { inputs } = KINDS[spec.kind];
  const described = INPUT_TEXTS[spec.kind] ?? [];
  const paths = described.flatMap(([, texts]) => Object.keys(texts));
  const others = inputs.filter(({ path, within = "" }) => !paths.includes(path) && !paths.includes(within));
  const sections = [...described, [t.others, Object.fromEntries(others.map(({ path }): [string, InputText] => [path, [snake(path)]]))] as const];

  const entries: Entry[] = [];
  const groups: Group[] = [];
  for (const [title, texts] of sections) {
    const fields: FieldSpec[] = [];
    for (const [path, words] of Object.entries(texts)) {
      const input = inputAt(inputs, path);
      const entry = input && entryOf(input, words, spec);
      if (entry) entries.push(entry);
      fields.push(...(entry?.shown ?? []));

      // A field that is no input, such as the repetition of a password.
      const extra = !input && spec.adjust?.[path];
      if (extra) fields.push({ name: path, label: words[0], hint: words[1], ...extra });
    }
    if (fields.length) groups.push({ id: `${groups.length}`, title: groups.length ? title : "", fields });
  }
  return { isNew: !spec.object, entries, groups };
}

export const fieldsOf = ({ groups }: Form) => groups.flatMap(({ fields }) => fields);

const applies = ({ shown }: Entry, values: Values) => shown.every(({ when }) => when?.(values) ?? true);

/** Whether two values look the same in the form. */
export const looksSame = ({ fields }: Entry, one: unknown, other: unknown) => fields(one).every(({ value }, index) => value === fields(other)[index]?.value);

/** Returns an edit for each entry of a map that differs. */
function entryEdits({ input, before = {} }: Entry, after: unknown = {}): Edit[] {
  const keys = new Set([...Object.keys(before as Json), ...Object.keys(after as Json)]);
  const edits = [...keys].map((entry) => ({ input, entry, before: valueAt(before, [entry]), after: valueAt(after, [entry]) }));
  return edits.filter((edit) => edit.before?.toString() !== edit.after?.toString());
}

function editsOfEntry(entry: Entry, values: Values, initial: Values, isNew: boolean): Edit[] {
  const { input, before, shown } = entry;
  const isTouched = shown.some(({ name }) => values[name] !== initial[name]) || applies(entry, values) !== applies(entry, initial);
  if (!isNew && !isTouched) return [];

  const after = applies(entry, values) ? entry.read(values, before) : undefined;
  if (input.label === "map") return entryEdits(entry, after);

  const isSame = isNew || input.type === "bytes" ? after === undefined : looksSame(entry, before, after);
  return isSame ? [] : [{ input, before, after }];
}

/** Whether the user has removed an object, by emptying a field that it requires or all its fields. */
function isRemoved({ entries }: Form, within: string, values: Values): boolean {
  const inner = entries.filter(({ input }) => input.within === within);
  const emptied = inner.filter((entry) => !entry.read(values, entry.before));
  const existed = inner.some(({ before }) => before !== undefined);
  return existed && (emptied.length === inner.length || emptied.some(({ input, before }) => input.required && before !== undefined));
}

/** Returns what differs between the object and the form's values. For a new object, that is every value. */
export function editsOf(form: Form, values: Values): Edit[] {
  const initial = filled(fieldsOf(form), {});
  const edits = form.entries.flatMap((entry) => editsOfEntry(entry, values, initial, form.isNew));

  const removed = new Map<string | undefined, Edit>();
  for (const { input } of edits) {
    if (input.within && isRemoved(form, input.within, values)) removed.set(input.within, { input: parentOf(input), after: undefined });
  }
  return [...edits.filter(({ input }) => !removed.has(input.within)), ...removed.values()];
}
