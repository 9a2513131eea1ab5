// The dialog for a project's quota and offers.
import { useState } from "preact/hooks";
import { change, get } from "../../api/call";
import type { ListProvidersResponse, Project, RentOffer } from "../../api/schema";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { ActionDialog } from "../../ui/action-dialog";
import { useFetch } from "../../ui/fetch";
import { novacron } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import type { Values } from "../../ui/draft";
import type { FieldSpec } from "../../ui/field";
import { saveWithMerge } from "../../ui/merge";
import { toMib, sizeInput } from "../../ui/units";
import { budgetField } from "../cost/budget";
import { toMicros } from "../cost/money";
import { words } from "../create/pairs";

const t = text.projects;
const size = (typed = "") => (typed.trim() ? String(toMib(typed)) : undefined);
const price = (micros?: string) => (Number(micros ?? 0) ? String(Number(micros) / 1e6) : "");
const micros = (price = "") => String(Math.round(Number(price) * 1e6));

const fields = ({ quota = {}, offers = {}, isolated, requiresEncryption, budget, costLabel }: Project): FieldSpec[] => [
  { name: "vms", label: text.pages.vms ?? "", kind: "number", value: quota.vms },
  { name: "vcpus", label: text.columns.cpus, kind: "number", value: quota.vcpus },
  { name: "memory", label: text.columns.memory, kind: "size", value: quota.memoryMib && sizeInput(quota.memoryMib), path: "memoryMib" },
  { name: "disk", label: text.overview.disk, kind: "size", value: quota.diskMib && sizeInput(quota.diskMib), path: "diskMib" },
  { name: "operations", label: text.pages.operations ?? "", kind: "number", value: quota.operations },
  budgetField(budget),
  { name: "costLabel", label: text.budgets.label, value: costLabel, hint: text.budgets.labelHint },
  { name: "bridges", label: t.bridges, value: offers.bridges?.join(" "), hint: t.wordsHint },
  { name: "pools", label: text.pages.pools ?? "", value: offers.pools?.join(" ") },
  { name: "hostLabels", label: t.hostLabels, value: offers.hostLabels?.join(" ") },
  { name: "isolated", label: t.isolated, kind: "check", value: isolated ? "true" : "" },
  { name: "requiresEncryption", label: t.requiresEncryption, kind: "check", value: requiresEncryption ? "true" : "" },
];

/** Two price limits for each provider: per VM, and in total. */
const rentFields = (providers: string[], { offers = {} }: Project): FieldSpec[] =>
  providers.flatMap((provider) => {
    const offer = offers.providers?.find((offer) => offer.provider === provider);
    return [
      { name: `vm ${provider}`, label: t.rentVm(provider), kind: "price" as const, value: price(offer?.vmPriceMaxMicrosPerHour) },
      { name: `all ${provider}`, label: t.rentAll(provider), kind: "price" as const, value: price(offer?.priceMaxMicrosPerHour) },
    ];
  });

/** If only one of a provider's two prices is given, it is used for both. */
const rents = (providers: string[], v: Values): RentOffer[] =>
  providers.flatMap((provider) => {
    const [vm, all] = [v[`vm ${provider}`], v[`all ${provider}`]];
    return vm || all ? [{ provider, vmPriceMaxMicrosPerHour: micros(vm || all), priceMaxMicrosPerHour: micros(all || vm) }] : [];
  });

const cli = ({ provider, vmPriceMaxMicrosPerHour, priceMaxMicrosPerHour }: RentOffer) => `${provider}=${price(vmPriceMaxMicrosPerHour)}/h,${price(priceMaxMicrosPerHour)}/h`;

/** The typed budget and cost label, each only if it was changed. A cluster that is being upgraded refuses them. */
const costChanges = ({ budget, costLabel = "" }: Project, v: Values) => ({
  budget: toMicros(v.budget) === budget?.budgetMicros ? undefined : v.budget?.trim(),
  costLabel: v.costLabel === costLabel ? undefined : v.costLabel?.trim(),
});

function costOptions(project: Project, v: Values) {
  const { budget, costLabel } = costChanges(project, v);
  return { budget: budget === "" ? "none" : budget, "cost-label": costLabel === "" ? "none" : costLabel };
}

/** `undefined` if it is unchanged, because a cluster refuses the field during an upgrade. */
const encryptionChange = ({ requiresEncryption = false }: Project, v: Values) => ((v.requiresEncryption === "true") === requiresEncryption ? undefined : !requiresEncryption);

function update(providers: string[], project: Project, v: Values) {
  const { budget, costLabel } = costChanges(project, v);
  return change("PATCH", urlPath`/v1/projects/${project.name}`, {
    budget: budget === undefined ? undefined : { budgetMicros: toMicros(budget) },
    costLabel,
    etag: project.etag,
    isolated: v.isolated === "true",
    requiresEncryption: encryptionChange(project, v),
    quota: { vms: v.vms || undefined, vcpus: v.vcpus || undefined, memoryMib: size(v.memory), diskMib: size(v.disk), operations: v.operations || undefined },
    offers: { bridges: words(v.bridges), pools: words(v.pools), hostLabels: words(v.hostLabels), providers: rents(providers, v) },
  });
}

function Limits({ project, providers }: { project: Project; providers: string[] }) {
  const name = project.name ?? "";
  const [save] = useState(() =>
    saveWithMerge<Project>({
      shown: project,
      read: () => get<Project>(urlPath`/v1/projects/${name}`),
      fields: (row) => [...fields(row), ...rentFields(providers, row)],
      send: (row, values) => update(providers, row, values),
    }),
  );
  return (
    <ActionDialog
      title={t.limitsTitle(name)}
      verb={text.form.save}
      fields={fields(project)}
      groups={providers.length ? [{ id: "rent", title: t.renting, fields: rentFields(providers, project) }] : []}
      command={(v) =>
        novacron("project update", [name], {
          vms: v.vms || "unlimited",
          vcpus: v.vcpus || "unlimited",
          memory: v.memory || "unlimited",
          disk: v.disk || "unlimited",
          operations: v.operations || "unlimited",
          bridge: v.bridges ? words(v.bridges) : "none",
          pool: v.pools ? words(v.pools) : "none",
          "host-label": v.hostLabels ? words(v.hostLabels) : "none",
          rent: rents(providers, v).length ? rents(providers, v).map(cli) : "none",
          ...costOptions(project, v),
          isolated: String(v.isolated === "true"),
          "require-encryption": encryptionChange(project, v)?.toString(),
        })
      }
      run={save}
    >
      <p>{t.emptyHint}</p>
    </ActionDialog>
  );
}

/** Waits for the list of providers, because the form has fields for each. */
function Loading({ project }: { project: Project }) {
  const { value, error } = useFetch<ListProvidersResponse>("/v1/providers?page.pageSize=1000");
  if (!value && error === undefined) return null;
  const offered = project.offers?.providers?.map(({ provider = "" }) => provider) ?? [];
  return <Limits project={project} providers={[...new Set([...(value?.providers ?? []).map(({ name = "" }) => name), ...offered])]} />;
}

/** Opens the dialog for the project's quota, and for the bridges, pools and providers that it may use. */
export const changeLimits = (project: Project) => openDialog(<Loading project={project} />);
