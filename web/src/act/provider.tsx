// Actions on providers (cloud accounts).
import { change, get } from "../api/call";
import type { Currency, Offer, Provider } from "../api/schema";
import { navigate, urlPath } from "../nav/route";
import { showNotice } from "../shell/notice";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";
import type { FieldSpec } from "../ui/field";
import { saveWithMerge } from "../ui/merge";
import { setPriceCurrency } from "../ui/units";

const t = text.providers;
const path = (provider: Provider) => urlPath`/v1/providers/${provider.name}`;
const micros = (dollars = "") => String(Math.round(Number(dollars) * 1e6));
/** Encodes text as base64, which the API's JSON uses for bytes. */
const bytes = (typed = "") => btoa(String.fromCharCode(...new TextEncoder().encode(typed)));
const dollars = (micros = "0") => String(Number(micros) / 1e6);

const limits = ({ vcpusMax, priceMaxMicrosPerHour }: Partial<Provider>): FieldSpec[] => [
  { name: "vcpusMax", label: t.vcpusMax, kind: "number", required: true, value: vcpusMax === undefined ? "" : String(vcpusMax) },
  { name: "priceMax", label: t.priceMax, kind: "number", required: true, value: priceMaxMicrosPerHour && dollars(priceMaxMicrosPerHour), path: "priceMaxMicrosPerHour" },
];

const credentials: FieldSpec[] = [
  { name: "credentials", label: t.credentials, kind: "file", hint: t.credentialsHint },
  { name: "profile", label: t.profile, hint: t.profileHint },
];

const command = (verb: string, name: string, v: Values, more = {}) =>
  novacron(`provider ${verb}`, [name], { ...more, credentials: v.credentials && "FILE", profile: v.profile, "vcpus-max": v.vcpusMax, "price-max": v.priceMax && `${v.priceMax}/h` });

export function addProvider(): void {
  openDialog(
    <ActionDialog
      title={t.add}
      verb={t.add}
      fields={[
        { name: "name", label: text.columns.name, required: true },
        { name: "kind", label: t.kind, kind: "select", options: t.kinds, value: "aws" },
        ...credentials,
        { name: "regions", label: t.regions, hint: t.regionsHint },
        { name: "endpoint", label: t.endpoint, hint: t.endpointHint },
        ...limits({}),
      ]}
      command={(v) => command("create", v.name || "NAME", v, { kind: v.kind, region: v.regions?.split(/[\s,]+/).filter(Boolean), endpoint: v.endpoint })}
      run={(v) =>
        change("POST", "/v1/providers", {
          name: v.name,
          kind: v.kind,
          credentials: bytes(v.credentials),
          profile: v.profile,
          regions: v.regions?.split(/[\s,]+/).filter(Boolean),
          endpoint: v.endpoint,
          vcpusMax: Number(v.vcpusMax),
          priceMaxMicrosPerHour: micros(v.priceMax),
        })
      }
    >
      <p>{t.addEffect}</p>
    </ActionDialog>,
  );
}

export function changeProvider(provider: Provider): void {
  const name = provider.name ?? "";
  const fields = (row: Provider) => [...limits(row), ...credentials];
  const read = () => get<Provider>(path(provider));
  openDialog(
    <ActionDialog
      title={t.changeTitle(name)}
      verb={text.form.save}
      fields={fields(provider)}
      command={(v) => command("update", name, v)}
      run={saveWithMerge({
        shown: provider,
        read,
        fields,
        send: ({ etag }, v) =>
          change("PATCH", path(provider), {
            etag,
            vcpusMax: Number(v.vcpusMax),
            priceMaxMicrosPerHour: micros(v.priceMax),
            credentials: bytes(v.credentials),
            profile: v.profile,
          }),
      })}
    >
      <p>{t.changeEffect}</p>
    </ActionDialog>,
  );
}

/** Opens the dialog to correct all of a provider's list prices by a percentage. */
export function adjustPrices(provider: Provider): void {
  openDialog(
    <ActionDialog
      title={t.adjustTitle(provider.name ?? "")}
      verb={text.form.save}
      fields={[{ name: "percent", label: t.percent, kind: "number", required: true, value: String(provider.pricePercent ?? 0), hint: t.percentHint }]}
      command={({ percent }) => novacron("price adjust", [provider.name], { percent })}
      run={({ percent }) => change("POST", `${path(provider)}:adjustPrices`, { percent: Number(percent) })}
    />,
  );
}

/** Opens the dialog for the cluster's currency and the price of a US dollar in it. */
export function setCurrency({ code, dollarMicros }: Currency): void {
  openDialog(
    <ActionDialog
      title={t.currency}
      verb={text.form.save}
      fields={[
        { name: "code", label: t.code, required: true, value: code, hint: t.codeHint },
        { name: "dollar", label: t.dollar, kind: "number", required: true, value: dollars(dollarMicros), hint: t.dollarHint, path: "dollarMicros" },
      ]}
      command={({ code, dollar }) => novacron("price currency", [code], { dollar })}
      run={async ({ code = "", dollar }) => {
        await change("POST", "/v1/currency", { code, dollarMicros: micros(dollar) });
        setPriceCurrency(code.toUpperCase());
      }}
    >
      <p>{t.currencyEffect}</p>
    </ActionDialog>,
  );
}

/** Opens the dialog to override one machine type's price. An empty price restores the list price. */
export function setPrice(provider: string, { region = "", machine = "", priceMicrosPerHour }: Offer): void {
  openDialog(
    <ActionDialog
      title={t.priceTitle(machine)}
      verb={text.form.save}
      fields={[{ name: "price", label: t.price, kind: "number", value: priceMicrosPerHour && dollars(priceMicrosPerHour), hint: t.priceHint, path: "priceMicrosPerHour" }]}
      command={({ price }) => novacron("price set", [`${provider}/${region}/${machine}`, price ? `${price}/h` : "none"])}
      run={({ price }) => change("POST", urlPath`/v1/providers/${provider}` + ":setPrice", { region, machine, priceMicrosPerHour: micros(price) })}
    />,
  );
}

/** Opens the dialog to set an image's id in one of the provider's regions. */
export function mapImage(provider: Provider): void {
  openDialog(
    <ActionDialog
      title={t.mapTitle(provider.name ?? "")}
      verb={text.form.save}
      fields={[
        { name: "image", label: text.columns.image, required: true },
        { name: "region", label: t.region, required: true, value: provider.zones?.[0]?.region },
        { name: "called", label: t.called, hint: t.calledHint },
      ]}
      command={({ image, region, called }) => novacron("provider map-image", [provider.name, image], { region, id: called || "none" })}
      run={({ image, region, called }) => change("POST", `${path(provider)}:mapImage`, { image, region, called })}
    />,
  );
}

/** Opens the dialog to confirm, after a restore or recovery, that no other cluster uses the account. */
export function confirmProvider(provider: Provider): void {
  const name = provider.name ?? "";
  openDialog(
    <ActionDialog title={t.confirmTitle(name)} verb={t.confirm} danger confirm={name} command={() => novacron("provider confirm", [name])} run={() => change("POST", `${path(provider)}:confirm`)}>
      <p>{t.confirmEffect}</p>
    </ActionDialog>,
  );
}

export function removeProvider(provider: Provider): void {
  const name = provider.name ?? "";
  const run = async () => {
    await change("DELETE", path(provider));
    showNotice(t.removed(name));
    navigate("/providers");
  };
  openDialog(
    <ActionDialog title={t.removeTitle(name)} verb={text.form.delete} danger confirm={name} command={() => novacron("provider delete", [name])} run={run}>
      <p>{t.removeEffect}</p>
    </ActionDialog>,
  );
}
