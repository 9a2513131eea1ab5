// A table's filter field. The filter is stored in the URL, so that it can be shared.
import { setQuery, useQuery } from "../nav/route";
import { text } from "../text";

export function Filter({ label }: { label: string }) {
  const filter = useQuery("q");
  return (
    <input
      type="search"
      class="filter"
      aria-label={label}
      placeholder={text.table.filter}
      title={text.table.filterHelp}
      value={filter}
      onInput={(event) => setQuery({ q: event.currentTarget.value })}
      onKeyDown={(event) => event.key === "Escape" && setQuery({ q: "" })}
    />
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
