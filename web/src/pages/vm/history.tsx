// A VM's operations and events.
import type { ListOperationsResponse, Vm } from "../../api/schema";
import { text } from "../../text";
import { useFetch } from "../../ui/fetch";
import { Command, novacron } from "../../ui/command";
import { Events } from "../events/list";
import { Steps } from "../operations/steps";

export function History({ vm }: { vm: Vm }) {
  const filter = encodeURIComponent(`vm=${vm.name} AND project=${vm.project}`);
  const path = `/v1/operations?page.pageSize=100&page.orderBy=created_at%20desc&page.filter=${filter}`;
  const { value } = useFetch<ListOperationsResponse>(path, { kinds: ["operation"] });
  const operations = value?.operations ?? [];
  return (
    <div class="two">
      <section>
        <h2>{text.pages.operations}</h2>
        {operations.map((operation) => (
          <Steps key={operation.id} operation={operation} />
        ))}
        {value && !operations.length && <p class="hint">{text.overview.nothing}</p>}
        {!value?.nextPageToken && <Command line={novacron("operation list", [], { selector: `vm=${vm.name} AND project=${vm.project}` })} />}
      </section>
      <section>
        <h2>{text.pages.events}</h2>
        <Events name={vm.name} kinds={["vm"]} project={vm.project} plain />
      </section>
    </div>
  );
}
