// Explains a VM's placement: whether each host could take it now.
import type { ExplainVmResponse, Vm } from "../../api/schema";
import { may } from "../../api/session";
import { to } from "../../nav/route";
import { text } from "../../text";
import { Deeds } from "../../ui/outdated";
import { problem } from "../../ui/problem";
import { useAsked } from "../../ui/asked";
import { Command, inProject, novacron } from "../../ui/command";
import { Verdicts, useVerdicts } from "../../ui/verdicts";
import { change } from "./change";

export function Placement({ vm }: { vm: Vm }) {
  const { value, error } = useAsked<ExplainVmResponse>(to`/v1/projects/${vm.project}/vms/${vm.name}` + ":explain", { kinds: ["host"], every: 15_000, tells: true });
  return (
    <section>
      <p class="hint">{text.vm.placementHint}</p>
      {error !== undefined && !value && <p class="wrong">{problem(error)}</p>}
      <Verdicts hosts={useVerdicts(value?.hosts ?? [], Boolean(vm.spec?.rent))} />
      {may("operator") && (
        <Deeds>
          <button type="button" onClick={() => change(vm)}>
            {text.vm.changeRules}
          </button>
        </Deeds>
      )}
      <Command line={novacron("vm why", [vm.name], { project: inProject(vm.project) })} />
    </section>
  );
}
