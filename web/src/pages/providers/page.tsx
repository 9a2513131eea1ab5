// All providers, with their rented machines and cost.
import type { Currency, DataKey, ListProvidersResponse, Provider } from "../../api/schema";
import { addProvider, setCurrency } from "../../act/provider";
import { hasRole } from "../../api/session";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { useFetch } from "../../ui/fetch";
import { Command, novacron } from "../../ui/command";
import { Heading } from "../../ui/heading";
import { State } from "../../ui/state";
import { type Column, Table } from "../../ui/table";
import { count, perHour, perMonth } from "../../ui/units";

const t = text.providers;
const cost = ({ costMicrosPerHour = "0" }: Provider) => Number(costMicrosPerHour);

const COLUMNS: Column<Provider>[] = [
  { id: "name", name: text.columns.name, share: 1.4, sortKey: ({ name = "" }) => name, cell: ({ name }) => <a href={urlPath`/providers/${name}`}>{name}</a> },
  { id: "state", name: text.columns.state, sortKey: ({ status = "" }) => status, cell: ({ status }) => <State state={status} /> },
  { id: "kind", name: t.kind, wide: true, sortKey: ({ kind = "" }) => kind, cell: ({ kind }) => kind },
  { id: "machines", name: t.machines, number: true, share: 0.8, sortKey: ({ machines = 0 }) => machines, cell: ({ machines }) => count(machines) },
  { id: "cpus", name: text.columns.cpus, number: true, wide: true, sortKey: ({ vcpus = 0 }) => vcpus, cell: ({ vcpus, vcpusMax }) => text.overview.of(count(vcpus), count(vcpusMax)) },
  { id: "cost", name: t.cost, number: true, share: 1.2, sortKey: cost, cell: (row) => perHour(cost(row)) },
  { id: "month", name: t.month, number: true, wide: true, cell: (row) => perMonth(cost(row)) },
  { id: "most", name: t.priceOfLimit, number: true, wide: true, share: 1.8, cell: ({ priceMicrosPerHour, priceMaxMicrosPerHour }) => text.overview.of(perHour(priceMicrosPerHour), perHour(priceMaxMicrosPerHour)) },
];

export function Providers() {
  const { value } = useFetch<ListProvidersResponse>("/v1/providers?page.pageSize=1000", { kinds: ["provider", "vm"] });
  const key = useFetch<DataKey>(hasRole("admin", "cluster") ? "/v1/data-key" : undefined, { kinds: ["data key"] }).value;
  const currency = useFetch<Currency>("/v1/currency", { kinds: ["provider", "currency"] }).value;
  const rows = value?.providers ?? [];
  const total = rows.reduce((sum, row) => sum + cost(row), 0);
  return (
    <>
      <Heading
        title={text.pages.providers ?? ""}
        actions={
          hasRole("admin", "cluster") && (
            <>
              {currency && (
                <button type="button" onClick={() => setCurrency(currency)}>
                  {t.currency}: {currency.code}
                </button>
              )}
              <button type="button" class="main" data-key="c" onClick={addProvider}>
                {t.add}
              </button>
            </>
          )
        }
      >
        {rows.length > 0 && t.total(perHour(total), perMonth(total))}
      </Heading>
      {key && key.status !== "ready" && (
        <p class="message">
          {t.key[key.status ?? ""]} <a href="/settings/secrets">{t.keyLink}</a>
        </p>
      )}
      <Table name={text.pages.providers ?? ""} columns={COLUMNS} rows={rows} id={({ id = "" }) => id} order="-cost" empty={value && <p>{t.none}</p>} />
      <Command line={novacron("provider list")} />
    </>
  );
}
