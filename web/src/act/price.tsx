// Actions on the prices of own hosts, of power, and of providers' disks, addresses and egress.
import { change } from "../api/call";
import type { HostPrice, Provider } from "../api/schema";
import { urlPath } from "../nav/route";
import { moneyField, moneyInput, toMicros } from "../pages/cost/money";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { FieldSpec } from "../ui/field";

const t = text.prices;
const number = (typed = "") => (typed.trim() ? Number(typed) : undefined);

const hostFields = (price: Partial<HostPrice>): FieldSpec[] => [
  { name: "purchase", label: t.purchase, ...moneyField(), value: moneyInput(price.purchaseMicros), path: "purchaseMicros" },
  { name: "monthly", label: t.monthly, ...moneyField(), hint: t.monthlyHint, value: moneyInput(price.monthlyMicros), path: "monthlyMicros" },
  { name: "years", label: t.years, kind: "number", value: price.years?.toString(), placeholder: "5" },
  { name: "watts", label: t.watts, kind: "number", value: price.watts?.toString() },
  { name: "bought", label: t.bought, format: [/^\d{4}-\d\d-\d\d$/, t.boughtFormat], value: price.boughtAt?.slice(0, 10), path: "boughtAt" },
];

/** Opens the dialog for the price of one host, or for the same price of several. */
export function setHostPrices(prices: HostPrice[]): void {
  const hosts = prices.map(({ host }) => host);
  openDialog(
    <ActionDialog
      title={t.setTitle(hosts)}
      verb={text.form.save}
      edits
      fields={hostFields((prices.length === 1 && prices[0]) || {})}
      command={({ purchase, years, bought, watts, monthly }) => novacron("price host", hosts, { purchase, years, bought, watts, monthly })}
      run={(v, typed) =>
        change("POST", "/v1/prices/hosts", {
          hosts,
          purchaseMicros: toMicros(v.purchase),
          years: number(v.years),
          // An unchanged date keeps its time of day.
          boughtAt: typed.bought?.trim() ? `${typed.bought.trim()}T00:00:00Z` : undefined,
          watts: number(v.watts),
          monthlyMicros: toMicros(v.monthly),
        })
      }
    >
      <p>{t.setEffect}</p>
    </ActionDialog>,
  );
}

export function removeHostPrice({ host }: HostPrice): void {
  openDialog(
    <ActionDialog title={t.removeTitle(host)} verb={t.remove} danger command={() => novacron("price host", [host], { remove: true })} run={() => change("POST", "/v1/prices/hosts", { hosts: [host], remove: true })}>
      <p>{t.removeEffect}</p>
    </ActionDialog>,
  );
}

export function setPowerPrice(microsPerKwh?: string): void {
  openDialog(
    <ActionDialog
      title={t.powerTitle}
      edits
      verb={text.form.save}
      fields={[{ name: "price", label: t.kwh, ...moneyField(), hint: t.kwhHint, value: moneyInput(microsPerKwh), path: "microsPerKwh" }]}
      command={({ price }) => novacron("price power", [price || "none"])}
      run={({ price }) => change("POST", "/v1/prices/power", { microsPerKwh: toMicros(price) })}
    />,
  );
}

/** Opens the dialog to override a provider's price of disks, addresses or egress. */
export function setExtraPrice(provider: string): void {
  openDialog(
    <ActionDialog
      title={t.correctTitle(provider)}
      verb={text.form.save}
      fields={[
        { name: "extra", label: t.extra, kind: "select", options: [["disk", t.disk], ["address", t.address], ["egress", t.egress]], value: "disk" },
        { name: "price", label: t.amount, ...moneyField(), hint: text.providers.priceHint, path: "micros" },
      ]}
      command={({ extra, price }) => novacron(`price ${extra}`, [provider, price ? `${price}${extra === "address" ? "/h" : ""}` : "none"])}
      run={({ extra, price }) => change("POST", urlPath`/v1/providers/${provider}:setExtraPrice`, { extra, micros: toMicros(price) })}
    >
      <p>{t.correctEffect}</p>
    </ActionDialog>,
  );
}

/** The reasons why a provider's last readings of prices were held back, each with its region. */
export const doubtsOf = ({ tariffs = [] }: Provider) => tariffs.flatMap(({ region, doubt }) => (doubt ? `${region}: ${doubt}` : []));

/** Opens the dialog to accept prices that were held back. An update without changes does that. */
export function acceptPrices(provider: Provider): void {
  const name = provider.name ?? "";
  openDialog(
    <ActionDialog title={t.acceptTitle(name)} verb={t.accept} command={() => novacron("provider update", [name])} run={() => change("PATCH", urlPath`/v1/providers/${name}`)}>
      <p>{doubtsOf(provider).join("; ")}.</p>
      <p>{t.acceptEffect}</p>
    </ActionDialog>,
  );
}
