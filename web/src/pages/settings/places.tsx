// The territories and locations that the placement rules of VMs name.
import { change } from "../../api/call";
import type { ListLocationsResponse, ListTerritoriesResponse, Location, Territory } from "../../api/schema";
import type { Codec } from "../../edit/codec";
import { edit } from "../../edit/dialog";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { ActionDialog } from "../../ui/action-dialog";
import { AdminButton } from "../../ui/admin-button";
import { Command, novacron } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import { useFetch } from "../../ui/fetch";
import { ActionGroup } from "../../ui/outdated";
import { type Column, Table } from "../../ui/table";
import { MILLISECONDS, words } from "../create/pairs";

const t = text.places;
const PATHS = { territory: "/v1/territories", location: "/v1/locations" };
type Kind = keyof typeof PATHS;

const pathOf = (kind: Kind, name?: string) => PATHS[kind] + urlPath`/${name}`;

const COUNTRIES: Codec<string[]> = { field: { kind: "area" }, show: (codes) => codes.join(" "), parse: (typed) => words(typed.toUpperCase()) };

const setTerritory = (territory?: Territory) =>
  edit({
    kind: "territory",
    object: territory,
    title: territory ? t.changeTerritory(territory.name) : t.newTerritory,
    adjust: { countries: { codec: COUNTRIES } },
    children: territory && <p>{t.territoryEffect}</p>,
  });

const setLocation = (location?: Location) =>
  edit({ kind: "location", object: location, title: location ? t.changeLocation(location.name) : t.newLocation, adjust: { ms: { format: MILLISECONDS } } });

function remove(kind: Kind, name: string): void {
  openDialog(
    <ActionDialog title={t.deleteTitle(name)} verb={text.form.delete} danger confirm={name} command={() => novacron(`${kind} delete`, [name])} run={() => change("DELETE", pathOf(kind, name))}>
      <p>{t.deleteEffect}</p>
    </ActionDialog>,
  );
}

/** Puts the name before a table's own columns, and the actions after them. */
const columns = <T extends { name: string }>(kind: Kind, set: (row: T) => void, own: Column<T>[]): Column<T>[] => [
  { id: "name", name: text.columns.name, sortKey: ({ name }) => name, cell: ({ name }) => name },
  ...own,
  {
    id: "actions",
    name: text.operations.actions,
    share: 1.2,
    cell: (row) => (
      <>
        <AdminButton label={text.vm.change} act={() => set(row)} />
        <AdminButton danger label={text.form.delete} act={() => remove(kind, row.name)} />
      </>
    ),
  },
];

const clipped = (all = "") => <span title={all}>{all}</span>;

const TERRITORIES = columns<Territory>("territory", setTerritory, [{ id: "countries", name: t.countries, share: 5, wide: true, cell: ({ countries }) => clipped(countries?.join(" ")) }]);
const LOCATIONS = columns<Location>("location", setLocation, [
  { id: "at", name: t.at, wide: true, cell: ({ at }) => at },
  { id: "address", name: text.columns.address, share: 1.2, wide: true, cell: ({ address }) => address },
  { id: "trips", name: t.roundTrips, share: 2.8, wide: true, cell: ({ roundTrips }) => clipped(roundTrips?.map(({ from, ms = 0, source }) => t.roundTrip(from, ms, source)).join(", ")) },
]);

export function Places() {
  const territories = useFetch<ListTerritoriesResponse>(PATHS.territory, { kinds: ["territory"] }).value;
  // Measurements change without events.
  const locations = useFetch<ListLocationsResponse>(PATHS.location, { kinds: ["location"], pollMs: 15_000 }).value;
  return (
    <>
      <section>
        <header>
          <h2>{t.territories}</h2>
          <ActionGroup>
            <AdminButton label={t.newTerritory} act={() => setTerritory()} />
          </ActionGroup>
        </header>
        <p class="hint">{t.territoriesHint}</p>
        <Table secondary name={t.territories} columns={TERRITORIES} rows={territories?.territories ?? []} id={({ name }) => name} empty={territories && <p>{t.noTerritories}</p>} />
        <Command line={novacron("territory list")} />
      </section>
      <section>
        <header>
          <h2>{t.locations}</h2>
          <ActionGroup>
            <AdminButton label={t.newLocation} act={() => setLocation()} />
          </ActionGroup>
        </header>
        <p class="hint">{t.locationsHint}</p>
        <Table secondary name={t.locations} columns={LOCATIONS} rows={locations?.locations ?? []} id={({ name }) => name} empty={locations && <p>{t.noLocations}</p>} />
        <Command line={novacron("location list")} />
      </section>
    </>
  );
}
