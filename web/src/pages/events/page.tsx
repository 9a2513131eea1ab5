// The history of the cluster, by kind, name, author and period.
import { useMemo } from "preact/hooks";
import type { ListEventsResponse } from "../../api/schema";
import { hasGrant } from "../../api/session";
import { setQuery, useQuery } from "../../nav/route";
import { text } from "../../text/more";
import { Command, novacron } from "../../ui/command";
import { useFetch } from "../../ui/fetch";
import { Choices } from "../../ui/filter";
import { Heading } from "../../ui/heading";
import { exactTime, toMs } from "../../ui/time";
import { entries } from "./entries";
import { HistoryList } from "./list";

const t = text.history;
const KINDS = ["vm", "vm group", "host", "node", "image", "project", "credential", "session", "setting", "alert", "backup", "store", "network", "firewall", "address", "provider", "territory", "location"];
/** They are so frequent that they are shown only when chosen. */
const HIDDEN = ["session", "alert"];
/** The kinds that the holder of a grant sees. */
const GRANTED = ["vm", "alert", "backup"];
const LIMIT = 300;

export function EventsPage() {
  const [kind, name, by, requested, untilRevision] = [useQuery("kind"), useQuery("name"), useQuery("by"), useQuery("period"), useQuery("until")];
  const period = t.periods.find(([value]) => value === requested)?.[0] ?? "";
  const since = useMemo(() => period && new Date(Date.now() - toMs(period)).toISOString(), [period]);
  const query = new URLSearchParams(Object.entries({ limit: String(LIMIT), before: "true", kinds: kind, name, by, since, untilRevision }).filter(([, value]) => value));
  const { value } = useFetch<ListEventsResponse>(`/v1/events?${query}`, { kinds: untilRevision ? [] : kind ? [kind, "operation"] : ["vm", "vm group", "operation", "host", "network", "firewall", "address", "address pool"] });
  const events = value?.events ?? [];
  const rows = useMemo(() => entries(events).filter(({ change }) => kind || !HIDDEN.includes(change.kind)), [value]);
  const oldest = events.length === LIMIT && events[0]?.revision;
  const set = (values: Record<string, string>) => setQuery({ ...values, until: "" });
  const field = (id: string, label: string, value: string) => <input type="search" aria-label={label} placeholder={label} value={value} onChange={(event) => set({ [id]: event.currentTarget.value.trim() })} />;
  return (
    <>
      <Heading title={text.pages.events ?? ""}>{value?.keptSince && t.keptSince(exactTime(value.keptSince))}</Heading>
      <div class="toolbar">
        {field("name", t.name, name)}
        {field("by", t.by, by)}
        <Choices name={text.charts.period} current={period} choices={t.periods.map(([value, label]) => ({ value, label }))} choose={(period) => set({ period })} />
        <Choices name={t.kind} current={kind} choices={(hasGrant() ? GRANTED : KINDS).map((value) => ({ value, label: value }))} choose={(value) => set({ kind: value === kind ? "" : value })} />
        {/* Without a kind, the CLI prints the hidden ones too. */}
        {kind && !untilRevision && <Command line={novacron("event list", [], { selector: name && `${kind}=${name}`, kind: name ? "" : kind, by, since: period, limit: LIMIT })} />}
      </div>
      {value && <HistoryList entries={rows} />}
      {oldest && (
        <p class="older">
          <a href={`/events?${new URLSearchParams({ kind, name, by, period, until: String(BigInt(oldest) - 1n) })}`}>{t.older}</a>
        </p>
      )}
    </>
  );
}
