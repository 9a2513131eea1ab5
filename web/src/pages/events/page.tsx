// The history of the cluster, by kind, name and author.
import { setQuery, useQuery } from "../../nav/route";
import { text } from "../../text";
import { Command, novacron } from "../../ui/command";
import { Choices } from "../../ui/filter";
import { Heading } from "../../ui/heading";
import { Events } from "./list";

const t = text.events;
const KINDS = ["vm", "host", "node", "image", "project", "credential", "setting", "alert", "backup", "store", "provider", "territory", "location"];

export function EventsPage() {
  const [kind, name, by] = [useQuery("kind"), useQuery("name"), useQuery("by")];
  const field = (id: string, label: string, value: string) => (
    <input type="search" aria-label={label} placeholder={label} value={value} onChange={(event) => setQuery({ [id]: event.currentTarget.value.trim() })} />
  );
  return (
    <>
      <Heading title={text.pages.events ?? ""} />
      <div class="toolbar">
        {field("name", t.name, name)}
        {field("by", t.by, by)}
        <Choices name={t.kind} current={kind} choices={KINDS.map((value) => ({ value, label: value }))} choose={(value) => setQuery({ kind: value === kind ? "" : value })} />
        {/* The CLI takes a name only together with its kind. */}
        {(kind || !name) && <Command line={novacron("event list", [], { selector: name && `${kind}=${name}`, kind: name ? "" : kind, by, limit: 300 })} />}
      </div>
      <Events name={name} by={by} kinds={kind ? [kind] : []} limit={300} />
    </>
  );
}
