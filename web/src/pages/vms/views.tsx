// Views: a filter, an order and columns that the user keeps under a name, in this browser.
import { useMemo, useState } from "preact/hooks";
import { useCell } from "../../live/cell";
import { vms } from "../../live/cluster";
import { useRows } from "../../live/rows";
import { route, setQuery, useQuery } from "../../nav/route";
import { text } from "../../text/more";
import { Dialog, type Point, closeDialog, openDialog } from "../../ui/dialog";
import { Field } from "../../ui/field";
import { below } from "../../ui/menu";
import { stored } from "../../ui/stored";
import { count } from "../../ui/units";
import { DEFAULT_COLUMNS, LABEL, allColumns } from "./columns";
import { parse } from "./filter";
import { matching, useExtras } from "./matching";
import { labelKeys } from "./suggest";

const t = text.filters;
/** Each view is counted again when a VM changes. */
const VIEWS_MAX = 12;

interface View {
  name: string;
  q: string;
  order: string;
  columns: string;
}

export const views = () => stored<View[]>("views", []);
const lastColumns = () => stored("columns", "");

export const viewAddress = ({ q, order, columns }: View) => `/vms?${new URLSearchParams(Object.entries({ q, order, columns }).filter(([, value]) => value))}`;

/** The ids of the shown columns: those in the URL, else those chosen last. */
export function useColumnIds(): string[] {
  const [requested, last] = [useQuery("columns"), useCell(lastColumns())];
  const ids = requested || last;
  return useMemo(() => (ids ? ids.split(",") : DEFAULT_COLUMNS), [ids]);
}

/** The page's filter, order and columns, and the view that has them. */
function useCurrent(): [settings: Omit<View, "name">, saved?: View] {
  const now = { q: useQuery("q").trim(), order: useQuery("order"), columns: useColumnIds().join() };
  return [now, useCell(views()).find(({ q, order, columns }) => q === now.q && order === now.order && columns === now.columns)];
}

function SaveView({ settings }: { settings: Omit<View, "name"> }) {
  const [name, setName] = useState("");
  const others = views().get().filter((view) => view.name !== name.trim());
  const full = others.length >= VIEWS_MAX;
  const save = (event: Event) => {
    event.preventDefault();
    views().set([...others, { ...settings, name: name.trim() }]);
    // Put the columns into the URL, so that it can be shared.
    setQuery(settings);
    closeDialog();
  };
  return (
    <Dialog title={t.save} onClose={closeDialog}>
      <form onSubmit={save}>
        <p>{t.saveEffect}</p>
        <Field name="name" label={text.columns.name} required current={name} onChange={setName} error={full ? t.full(VIEWS_MAX) : undefined} />
        <div class="buttons">
          <button type="button" onClick={closeDialog}>
            {text.form.cancel}
          </button>
          <button class="main" disabled={full || !name.trim()}>
            {text.form.save}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

/** Keeps the page as a view, or removes the view that it is. */
export function ViewButton() {
  const [settings, saved] = useCurrent();
  const label = saved ? t.remove(saved.name) : t.save;
  return (
    <button type="button" class="quiet star" aria-label={label} title={label} onClick={() => (saved ? views().set(views().get().filter((view) => view !== saved)) : openDialog(<SaveView settings={settings} />))}>
      <svg viewBox="0 0 16 16" class={saved ? "on" : ""} aria-hidden="true">
        <path d="m8 1.8 1.9 4 4.3.6-3.1 3 .7 4.4L8 11.7l-3.8 2.1.7-4.4-3.1-3 4.3-.6z" />
      </svg>
    </button>
  );
}

function ViewCount({ filter }: { filter: string }) {
  const all = useRows(vms);
  const parts = useMemo(() => parse(filter), [filter]);
  const extras = useExtras(parts);
  const rows = useMemo(() => matching(all, parts, extras), [all, parts, extras]);
  return vms.complete && !vms.truncated && !extras.pending ? <small>{count(rows.length)}</small> : null;
}

/** The views in the navigation, each with its number of VMs. */
export function ViewLinks() {
  const [, current] = useCurrent();
  const all = views().get();
  if (!all.length) return null;
  return (
    <ul class="views" aria-label={t.views}>
      {all.map((view) => (
        <li key={view.name}>
          <a href={viewAddress(view)} aria-current={view === current && route.get().path === "/vms" ? "true" : undefined}>
            <span>{view.name}</span> <ViewCount filter={view.q} />
          </a>
        </li>
      ))}
    </ul>
  );
}

function ColumnChoice({ at }: { at: Point }) {
  const ids = useColumnIds();
  const [labels] = useState(() => new Set([...labelKeys(vms.list()).map((key) => LABEL + key), ...ids.filter((id) => id.startsWith(LABEL))]));
  const options = [...allColumns().slice(1), ...[...labels].map((id) => ({ id, name: t.label(id.slice(LABEL.length)) }))];
  const show = (columns: string) => {
    lastColumns().set(columns);
    setQuery({ columns });
  };
  const toggle = (id: string) => show(["name", ...options.map(({ id }) => id).filter((other) => ids.includes(other) !== (other === id))].join());
  return (
    <Dialog title={t.choose} at={at} onClose={closeDialog}>
      <div class="column-choice">
        {options.map(({ id, name }) => (
          <label key={id}>
            <input type="checkbox" checked={ids.includes(id)} onChange={() => toggle(id)} />
            {name}
          </label>
        ))}
        <button type="button" class="small" onClick={() => show("")}>
          {t.reset}
        </button>
      </div>
    </Dialog>
  );
}

export const ColumnsButton = () => (
  <button type="button" class="dots" aria-haspopup="dialog" aria-label={t.choose} title={t.choose} onClick={(event) => openDialog(<ColumnChoice at={below(event.currentTarget)} />)}>
    <svg viewBox="0 0 16 16" aria-hidden="true">
      <path d="M2.5 3h11v10h-11zM6.2 3v10M9.8 3v10" />
    </svg>
  </button>
);
