// The dialog that creates or changes an object of any kind. A change sends only what the user has edited.
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { ApiError, type Request } from "../api/call";
import { KINDS, type KindName } from "../api/kinds";
import { session } from "../api/session";
import { readAll } from "../pages/backups/data";
import { INPUT_TEXTS } from "../text/inputs";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";
import { displayValue } from "../ui/field";
import { allValid } from "../ui/validate";
import { commandOf } from "./command";
import { type Adjustment, type Form, type FormSpec, editsOf, fieldsOf, formOf, looksSame } from "./form";
import type { Json } from "./kind";
import { type Edit, creation, readObject, sendChange, update, valueIn, wouldReplace } from "./request";

const t = text.editing;
/** Attempts of a save while other changes keep preceding it. */
const ATTEMPTS_MAX = 5;

export interface EditProps extends FormSpec {
  title: string;
  verb?: string;
  large?: boolean;
  /** Shows all fields at once, for a form that has only a few. */
  flat?: boolean;
  /** Values that the form opens with as if the user had typed them. */
  preset?: Values;
  /** Throws if the values must not be sent. */
  check?: (values: Values, edits: Edit[]) => void;
  /** Inputs of a new object that the form does not show, by their paths. */
  fixed?: Json;
  /** Returns further fields of the request. */
  more?: (values: Values) => Json;
  /** Moves an error of the cluster to the field that has caused it. */
  explain?: (error: unknown) => unknown;
  /** `request` is the change that Save would send, without an etag; absent for a new object, and while there is no valid edit. */
  preview?: (values: Values, request?: Request) => ComponentChildren;
  done?: (values: Values) => void;
  children?: ComponentChildren;
}

/** Turns the inputs that name another object into lists of those objects, unless the user may not list them. */
function useReferences({ kind, object, only, adjust = {} }: FormSpec): Record<string, Adjustment> {
  const isOffered = (path: string) => (only?.(path) ?? true) && !adjust[path]?.suggestions && !adjust[path]?.options;
  const inputs = KINDS[kind].inputs.filter(({ path, label, refers, update }) => !label && KINDS[refers as KindName]?.list && (update || !object) && isOffered(path));
  const [names, setNames] = useState<Record<string, string[] | null>>({});

  useEffect(() => {
    for (const referred of new Set(inputs.map(({ refers }) => refers as KindName))) {
      const { path = "", rows = "" } = KINDS[referred].list ?? {};
      const found = readAll<{ name: string }>(`${path}?page.pageSize=1000`, rows).then((all) => [...new Set(all.map(({ name }) => name))], () => null);
      void found.then((all) => setNames((known) => ({ ...known, [referred]: all })));
    }
  }, []);

  const adjusted = { ...adjust };
  for (const { path, refers = "", required } of inputs) {
    if (names[refers] === null) continue;

    const options = (names[refers] ?? []).map((name): [string, string] => [name, name]);
    const none = INPUT_TEXTS[kind]?.find(([, texts]) => path in texts)?.[1][path]?.[2]?.placeholder ?? text.create.any;
    const isNeeded = required || (path === "project" && KINDS[kind].inProject);
    adjusted[path] = { options: isNeeded ? options : [["", none], ...options, ...(adjust[path]?.moreOptions ?? [])], ...adjust[path] };
  }
  return adjusted;
}

const keyOf = (kind: KindName, values: Values): Json => Object.fromEntries(KINDS[kind].key.map((attribute) => [attribute, values[attribute]?.trim()]));

function requestOf({ kind, fixed = {}, more }: EditProps, object: object | undefined, values: Values, edits: Edit[]) {
  const unseen = KINDS[kind].inputs.filter(({ path }) => path in fixed).map((input) => ({ input, after: fixed[input.path] }));
  const request = object ? update(kind, object, edits) : creation(kind, keyOf(kind, values), [...unseen, ...edits]);
  return { ...request, body: { ...request.body, ...more?.(values) } };
}

async function create(props: EditProps, form: Form, values: Values, edits: Edit[]): Promise<void> {
  const named = form.entries.findLast(({ input }) => KINDS[props.kind].key.includes(input.path) && input.path !== "project" && values[input.path]) ?? form.entries[0];
  const taken = ApiError.invalid(named?.shown[0]?.path ?? "", t.taken[props.kind] ?? t.nameTaken);
  if (await wouldReplace(props.kind, keyOf(props.kind, values))) throw taken;

  try {
    await sendChange(requestOf(props, undefined, values, edits));
  } catch (error) {
    // The cluster's own message says what has the name, except for `create_only`.
    throw error instanceof ApiError && error.reason === "NAME_TAKEN" && KINDS[props.kind].create.hasCreateOnly ? taken : error;
  }
}

/** Describes the edits whose inputs another change has given a third value since the form was opened. */
function conflicts({ entries }: Form, edits: Edit[], now: object): string[] {
  return edits.flatMap((edit) => {
    const entry = entries.find(({ input }) => input.path === edit.input.path);
    if (!entry || entry.input.secret) return [];

    const whole = (value: unknown) => (edit.entry === undefined || value === undefined ? value : { [edit.entry]: value });
    const current = whole(valueIn(now, edit));
    if (looksSame(entry, current, whole(edit.before)) || looksSame(entry, current, whole(edit.after))) return [];

    const describe = (value: unknown) => entry.fields(value).map((field) => displayValue(field)).join(", ");
    return text.merge.both(entry.shown[0]?.label ?? "", describe(current), describe(whole(edit.after)));
  });
}

/** Applies the edits to the object as it is now. A conflict fails once, and is then in `reported`. */
async function save(props: EditProps, form: Form, object: object, values: Values, edits: Edit[], reported: Set<string>): Promise<void> {
  const accepted = new Set<string>();
  for (let attempt = 1; ; attempt++) {
    const now = await readObject(props.kind, object);
    const found = conflicts(form, edits, now).filter((conflict) => !reported.has(conflict));
    found.forEach((conflict) => reported.add(conflict));
    if (found.length) throw new Error([...found, text.merge.again].join(" "));

    try {
      return void (await sendChange(requestOf(props, now, values, edits), accepted));
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !(error instanceof ApiError) || error.reason !== "ETAG_MISMATCH") throw error;
    }
  }
}

export function EditDialog(props: EditProps) {
  const { kind, object, title, verb = text.form.save, large, flat, preset, check, explain, preview, done, children } = props;
  const project: Values = KINDS[kind].inProject ? { project: session.get()?.project ?? "default" } : {};
  const form = formOf({ ...props, initial: { ...project, ...props.initial }, adjust: useReferences(props) });
  const [first, ...groups] = flat ? [{ id: "", title: "", fields: fieldsOf(form) }] : form.groups;
  const reported = useRef(new Set<string>());

  const run = async (values: Values) => {
    const edits = editsOf(form, values);
    check?.(values, edits);
    try {
      if (!object) await create(props, form, values, edits);
      else if (edits.length) await save(props, form, object, values, edits, reported.current);
    } catch (error) {
      throw explain?.(error) ?? error;
    }
    done?.(values);
  };

  const command = (values: Values) => {
    const edits = editsOf(form, values);
    if (object && !edits.length) return "";

    // Users know objects by name.
    const named = object && { ...object, id: undefined };
    return commandOf({ kind, form, values, edits, key: named ?? keyOf(kind, values), request: requestOf(props, named, values, edits) });
  };

  const pendingChange = (values: Values) => {
    const edits = object && allValid(fieldsOf(form), values) ? editsOf(form, values) : [];
    return edits.length ? requestOf(props, { ...object, etag: undefined }, values, edits) : undefined;
  };

  const fields = (object ?? {}) as Record<string, unknown>;
  const subject = JSON.stringify([fields.project, fields.id ?? fields.name]);

  return (
    <ActionDialog title={title} subject={subject} verb={verb} large={large} fields={first?.fields} groups={groups} preset={preset} preview={preview && ((values) => preview(values, pendingChange(values)))} command={command} run={run}>
      {children}
    </ActionDialog>
  );
}

/** Opens the dialog that changes `object`, or creates one without it. */
export const edit = (props: EditProps) => openDialog(<EditDialog {...props} />);
