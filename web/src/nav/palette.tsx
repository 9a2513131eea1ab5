// The Ctrl K palette: opens any page, VM or host by a part of its name.
import { useMemo, useState } from "preact/hooks";
import { session } from "../api/session";
import { hosts, vms } from "../live/cluster";
import { text } from "../text";
import { Dialog, closeDialog } from "../ui/dialog";
import { StateIcon } from "../ui/state";
import { navEntries } from "./pages";
import { navigate, urlPath } from "./route";

interface Hit {
  name: string;
  about: string;
  address: string;
  state?: string;
}

const HITS_MAX = 12;

function targets(): Hit[] {
  const pages = navEntries().flat().map(({ id, path }) => ({ name: text.pages[id] ?? id, about: text.palette.page, address: path }));
  const tab = (base: string) => (id: string) => ({ name: text.pages[id] ?? id, about: text.palette.page, address: `${base}/${id}` });
  const parts = [tab("/cost")("prices"), tab("/backups")("stores"), ...["nodes", "secrets", "places"].map(tab("/settings"))];
  const otherPages = [{ name: text.create.title, about: text.palette.page, address: "/vms/new" }, { name: text.vms.deleted, about: text.palette.page, address: "/vms/deleted" }, tab("/cost")("budgets"), ...(session.get()?.project ? [] : parts)];
  const machines = hosts.list().map((host) => ({ name: host.name ?? "", about: text.palette.host, address: urlPath`/hosts/${host.name}`, state: host.status }));
  const guests = vms.list().map((vm) => ({ name: vm.name ?? "", about: text.palette.vm(vm.project), address: urlPath`/vms/${vm.project}/${vm.name}`, state: vm.phase }));
  return [...pages, ...otherPages, ...machines, ...guests];
}

/** Finds names that contain the input. Prefix matches come first. */
function search(all: Hit[], typed: string): Hit[] {
  const part = typed.trim().toLowerCase();
  const first: Hit[] = [];
  const others: Hit[] = [];
  for (const hit of all) {
    const at = hit.name.toLowerCase().indexOf(part);
    if (at === 0) first.push(hit);
    else if (at > 0) others.push(hit);
    if (first.length >= HITS_MAX) break;
  }
  return [...first, ...others].slice(0, HITS_MAX);
}

export function Palette() {
  const [typed, setTyped] = useState("");
  const [at, setAt] = useState(0);
  const all = useMemo(targets, []);
  const hits = search(all, typed);
  const open = (hit?: Hit) => {
    if (!hit) return;
    closeDialog();
    navigate(hit.address);
  };
  const press = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
      setAt((at + step + hits.length) % Math.max(1, hits.length));
    } else if (event.key === "Enter") open(hits[at]);
  };
  return (
    <Dialog title={text.palette.title} onClose={closeDialog}>
      <input
        type="text"
        role="combobox"
        aria-label={text.palette.label}
        aria-expanded="true"
        aria-controls="hits"
        aria-activedescendant={hits.length ? `hit-${at}` : undefined}
        placeholder={text.palette.label}
        value={typed}
        onInput={(event) => {
          setTyped(event.currentTarget.value);
          setAt(0);
        }}
        onKeyDown={press}
      />
      <ul id="hits" role="listbox" aria-label={text.palette.title} class="hits">
        {hits.map((hit, index) => (
          <li key={hit.address} id={`hit-${index}`} role="option" aria-selected={index === at} onClick={() => open(hit)}>
            {hit.state ? <StateIcon state={hit.state} /> : <span class="sign" />}
            <span>{hit.name}</span>
            <small>{hit.about}</small>
          </li>
        ))}
      </ul>
      {!hits.length && <p class="hint">{text.palette.none(typed)}</p>}
    </Dialog>
  );
}

/** The dialog that lists the keyboard shortcuts. */
export function Help() {
  return (
    <Dialog title={text.keys.title} onClose={closeDialog}>
      <dl class="keys">
        {[...text.keys.all, ...navEntries().flat().flatMap(({ id, key }) => (key ? [[`g ${key}`, text.pages[id] ?? id] as const] : []))].map(([keys, what]) => (
          <div key={keys}>
            <dt>
              {keys.split(" ").map((key) => (
                <kbd key={key}>{key}</kbd>
              ))}
            </dt>
            <dd>{what}</dd>
          </div>
        ))}
      </dl>
      <div class="buttons">
        <button type="button" class="main" onClick={closeDialog}>
          {text.form.close}
        </button>
      </div>
    </Dialog>
  );
}
