// A labelled form field, with a hint and a validation error.
import { useId } from "preact/hooks";
import { text } from "../text";
import { formatFieldError } from "./message";

export interface FieldSpec {
  name: string;
  label: string;
  hint?: string;
  kind?: "text" | "number" | "price" | "duration" | "size" | "select" | "check" | "area" | "prose" | "keys" | "secret" | "file";
  options?: [value: string, label: string][];
  /** The initial value. */
  value?: string;
  placeholder?: string;
  /** Values that a text field proposes. */
  suggestions?: string[];
  required?: boolean;
  /** The pattern that a value must match, and the message if it does not. */
  format?: [pattern: RegExp, message: string];
  /** The field's path in API errors, if it differs from `name`. */
  path?: string;
}

interface Props extends FieldSpec {
  current: string;
  error?: string;
  autofocus?: boolean;
  onChange: (value: string) => void;
}

const SECRET = { type: "password" } as const;
const PLAIN = { type: "text" } as const;

type Typed = { currentTarget: { value: string } };

/** Choices beyond this length need the whole width. */
const LONG = 28;
const SUGGESTIONS_MAX = 100;

/** A long list is cut to the first values that contain the typed text, because each one is an element. */
const proposed = (all: string[], typed: string) => (all.length > SUGGESTIONS_MAX ? all.filter((value) => value.includes(typed)).slice(0, SUGGESTIONS_MAX) : all);

export function Field({ name, label, hint, kind = "text", options = [], suggestions, value, placeholder, required, current, error, autofocus, onChange }: Props) {
  const id = useId();
  const about = [hint && `${id}-hint`, error && `${id}-error`].filter(Boolean).join(" ") || undefined;
  const shared = { id, name, required, autofocus, "aria-describedby": about, "aria-invalid": error ? true : undefined };
  const onInput = (event: Typed) => onChange(event.currentTarget.value);
  const notes = (
    <>
      {hint && (
        <p class="hint" id={`${id}-hint`}>
          {hint}
        </p>
      )}
      {error && (
        <p class="wrong" id={`${id}-error`}>
          {formatFieldError(error, kind)}
        </p>
      )}
    </>
  );
  if (kind === "check")
    return (
      <div class="field check">
        <input {...shared} type="checkbox" checked={current === "true"} onChange={(event) => onChange(event.currentTarget.checked ? "true" : "")} />
        <label for={id}>{label}</label>
        {notes}
      </div>
    );
  return (
    <div class={`field of-${kind} ${options.some(([, word]) => word.length > LONG) ? "long" : ""}`}>
      <label for={id}>
        {label}
        {!required && !placeholder && !value && kind !== "select" && <span class="optional">{text.form.optional}</span>}
      </label>
      {kind === "select" ? (
        <select {...shared} value={current} onChange={onInput}>
          {(options.some(([value]) => value === current) ? options : [[current, current] as const, ...options]).map(([value, word]) => (
            <option key={value} value={value}>
              {word}
            </option>
          ))}
        </select>
      ) : kind === "area" || kind === "prose" || kind === "keys" || kind === "file" ? (
        <>
          <textarea {...shared} rows={kind === "prose" ? 6 : 3} spellcheck={kind === "prose"} placeholder={placeholder} value={current} onInput={onInput} />
          {kind === "file" && <input type="file" aria-label={text.form.file(label)} onChange={(event) => void event.currentTarget.files?.[0]?.text().then(onChange)} />}
        </>
      ) : (
        <input
          {...shared}
          {...(kind === "secret" ? SECRET : { ...PLAIN, list: suggestions && `${id}-list` })}
          inputMode={{ number: "numeric", price: "decimal" }[kind as "number"] as "numeric" | undefined}
          autoComplete="off"
          spellcheck={false}
          placeholder={placeholder}
          value={current}
          onInput={onInput}
        />
      )}
      {suggestions && (
        <datalist id={`${id}-list`}>
          {proposed(suggestions, current).map((value) => (
            <option key={value} value={value} />
          ))}
        </datalist>
      )}
      {notes}
    </div>
  );
}
