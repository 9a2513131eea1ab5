// The dialog for a project's quota and offers.
import type { ListProvidersResponse, Project, RentOffer } from "../../api/schema";
import { EditDialog } from "../../edit/dialog";
import type { Control } from "../../edit/form";
import { text } from "../../text/more";
import { openDialog } from "../../ui/dialog";
import { useFetch } from "../../ui/fetch";
import { moneyField, moneyInput, toMicros } from "../cost/money";

const t = text.projects;

/** Two price limits for each provider: per VM, and in total. If only one is given, it is used for both. */
const rentOffers = (providers: string[]): Control<RentOffer[]> => ({
  fields: (offers) =>
    providers.flatMap((provider) => {
      const offer = offers?.find((offer) => offer.provider === provider);
      return [
        { name: `vm ${provider}`, label: t.rentVm(provider), ...moneyField(), value: offer ? moneyInput(offer.vmPriceMaxMicrosPerHour ?? "0") : "" },
        { name: `all ${provider}`, label: t.rentAll(provider), ...moneyField(), value: offer ? moneyInput(offer.priceMaxMicrosPerHour ?? "0") : "" },
      ];
    }),
  read(values, before) {
    const offers = providers.flatMap((provider) => {
      const each = toMicros(values[`vm ${provider}`]);
      const all = toMicros(values[`all ${provider}`]);
      const old = before?.find((offer) => offer.provider === provider);
      return each || all ? [{ ...old, provider, vmPriceMaxMicrosPerHour: each ?? all, priceMaxMicrosPerHour: all ?? each }] : [];
    });
    return offers.length ? offers : undefined;
  },
});

/** Notes and the policy for advice have dialogs of their own. */
const isLimit = (path: string) => path !== "description" && !path.startsWith("advice.");

/** Waits for the list of providers, because the form has fields for each. */
function Limits({ project }: { project: Project }) {
  const { value, error } = useFetch<ListProvidersResponse>("/v1/providers?page.pageSize=1000");
  if (!value && error === undefined) return null;

  const offered = project.offers?.providers?.map(({ provider = "" }) => provider) ?? [];
  const providers = [...new Set([...(value?.providers ?? []).map(({ name = "" }) => name), ...offered])];
  return (
    <EditDialog kind="project" object={project} title={t.limitsTitle(project.name)} only={isLimit} adjust={{ "offers.providers": { control: rentOffers(providers) } }}>
      <p>{t.emptyHint}</p>
    </EditDialog>
  );
}

/** Opens the dialog for the project's quota, and for the bridges, pools and providers that it may use. */
export const changeLimits = (project: Project) => openDialog(<Limits project={project} />);
