// A table's filter field. The filter is stored in the URL, so that it can be shared.
import { useId, useMemo, useState } from "preact/hooks";
import { setQuery, useQuery } from "../nav/route";
import { text } from "../text/more";
import { count } from "./units";

/** A replacement for the filter's last term. */
export interface Suggestion {
  term: string;
  /** The number of rows with this value. Absent for the start of a term, such as `state:`. */
  rows?: number;
}

interface Props {
  label: string;
  /** Returns suggestions for the term that is being typed, given the terms before it. */
  suggest?: (term: string, before: string) => Suggestion[];
}

export function Filter({ label, suggest }: Props) {
  const filter = useQuery("q");
  const id = useId();
  const [open, setOpen] = useState(false);
  // A term, not an index, because counts change and reorder the list.
  const [chosen, choose] = useState<string>();
  const [, before = "", not = "", term = ""] = /^(.*\s|)([!-]?)(\S*)$/.exec(filter) ?? [];
  const options = useMemo(() => (open && suggest?.(term, before).filter((option) => option.term !== term)) || [], [open, filter, suggest]);
  const at = options.findIndex((option) => option.term === chosen);
  const type = (q: string, open = true) => {
    setQuery({ q });
    setOpen(open);
    choose(undefined);
  };
  const accept = ({ term, rows }: Suggestion) => type(`${before}${not}${term}${rows === undefined ? "" : " "}`, rows === undefined);
  const press = (event: KeyboardEvent) => {
    const next = { ArrowDown: (at + 1) % options.length, ArrowUp: Math.max(0, at) - 1 }[event.key];
    if (next !== undefined) open ? choose(options.at(next)?.term) : setOpen(true);
    else if (event.key === "Enter") options[at] ? accept(options[at]) : setOpen(false);
    else if (event.key === "Escape") options.length ? setOpen(false) : type("", false);
    else return;
    event.preventDefault();
  };
  const combobox = suggest && ({ role: "combobox", "aria-expanded": options.length > 0, "aria-controls": id, "aria-activedescendant": at < 0 ? undefined : `${id}-${at}` } as const);
  return (
    <div class="filter">
      <input
        {...(combobox as object)}
        type="search"
        autoComplete="off"
        spellcheck={false}
        aria-label={label}
        placeholder={text.table.filter}
        title={text.table.filterHelp}
        value={filter}
        onInput={(event) => type(event.currentTarget.value, /\S$/.test(event.currentTarget.value))}
        onKeyDown={press}
        onClick={() => setOpen(true)}
        onBlur={() => setOpen(false)}
      />
      {options.length > 0 && (
        // A press must not take the focus from the field, which would close the list before the click.
        <ul id={id} role="listbox" class="hits" aria-label={text.filters.suggestions} onMouseDown={(event) => event.preventDefault()}>
          {options.map((option, index) => (
            <li key={option.term} id={`${id}-${index}`} role="option" aria-selected={index === at} onClick={() => accept(option)}>
              <span>{option.term}</span> <small>{option.rows === undefined ? text.filters.examples[option.term] : count(option.rows)}</small>
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}

interface Choice {
  value: string;
  label: preact.ComponentChildren;
}

/** Toggle buttons for the values of one filter field. */
export function Choices({ name, choices, current, choose }: { name: string; choices: Choice[]; current: string; choose: (value: string) => void }) {
  return (
    <div class="choices" role="group" aria-label={name}>
      {choices.map(({ value, label }) => (
        <button key={value} type="button" aria-pressed={value === current} onClick={() => choose(value)}>
          {label}
        </button>
      ))}
    </div>
  );
}
