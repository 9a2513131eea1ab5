// A list of events with time and author, newest first.
import type { Change, Event, ListEventsResponse } from "../../api/schema";
import { urlPath } from "../../nav/route";
import { text } from "../../text";
import { useFetch } from "../../ui/fetch";
import { Time } from "../../ui/time";

/** Most changes shown for an event. One log entry can change thousands of objects. */
const SHOWN = 4;

interface Props {
  name?: string;
  kinds?: string[];
  project?: string;
  by?: string;
  limit?: number;
  /** Whether to omit operations on VMs and hosts, which the API includes under those kinds. */
  plain?: boolean;
}

export function Events({ name, kinds = [], project, by, limit = 100, plain }: Props) {
  const query = new URLSearchParams({ limit: String(limit) });
  for (const kind of kinds) query.append("kinds", kind);
  if (name) query.set("name", name);
  if (by) query.set("by", by);
  const { value } = useFetch<ListEventsResponse>(`/v1/events?${query}`, { kinds: kinds.length ? kinds : ["vm", "operation", "host"] });
  // An event has all changes of its log entry, including those that do not match the query.
  const matchesQuery = (change: Change) => (!project || !change.project || change.project === project) && (!plain || kinds.includes(change.kind ?? ""));
  const all = (value?.events ?? []).map((event) => ({ event, changes: uniqueChanges(event).filter(matchesQuery) })).filter(({ changes }) => changes.length);
  const rows = all.filter((row, index) => !repeats(row, all[index - 1]));
  if (value && !rows.length) return <p class="hint">{text.events.none}</p>;
  return (
    <ol class="events">
      {rows.reverse().map(({ event, changes }) => (
        <li key={event.revision}>
          <Time at={event.at} />
          <span>
            {changes.slice(0, SHOWN).map((change, index) => (
              <span key={index}>
                {index > 0 && ", "}
                {change.kind?.replace("_", " ")} <Subject change={change} /> {change.verb}
              </span>
            ))}
            {changes.length > SHOWN && text.events.more(changes.length - SHOWN)}
          </span>
          <small>{changes[0]?.by}</small>
        </li>
      ))}
    </ol>
  );
}

interface Row {
  event: Event;
  changes: Change[];
}

/** Whether a row would read like the one before it. */
function repeats(row: Row, before?: Row): boolean {
  const signature = ({ event, changes }: Row) => [event.at?.slice(0, 19), ...changes.map(({ kind, object, verb, by }) => `${kind} ${object} ${verb} ${by}`)].join();
  return before !== undefined && signature(row) === signature(before);
}

/** Removes duplicate changes: an entry may change an object several times. */
function uniqueChanges({ changes = [] }: Event): Change[] {
  const seen = new Set<string>();
  return changes.filter(({ kind, object, verb }) => {
    const key = `${kind} ${object} ${verb}`;
    return !seen.has(key) && seen.add(key);
  });
}

const PAGES: Record<string, (change: Change) => string> = {
  vm: (change) => urlPath`/vms/${change.project}/${change.name}`,
  host: (change) => urlPath`/hosts/${change.name}`,
  operation: (change) => urlPath`/operations/${change.object}`,
  project: (change) => urlPath`/projects/${change.name}`,
  provider: (change) => urlPath`/providers/${change.name}`,
  "deleted vm": (change) => urlPath`/vms/deleted?q=vm:${change.name}`,
  store: () => "/backups/stores",
  "backup policy": () => "/backups/policies",
  "host price": () => "/cost/prices",
  territory: () => "/settings/places",
  location: () => "/settings/places",
};

function Subject({ change }: { change: Change }) {
  const name = change.name || change.object;
  const address = change.deleted || !change.name ? undefined : PAGES[change.kind ?? ""]?.(change);
  return address ? <a href={address}>{name}</a> : <span>{name}</span>;
}
