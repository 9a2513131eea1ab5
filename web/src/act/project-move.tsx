// Moves a stopped VM to another project.
import { change } from "../api/call";
import type { Vm } from "../api/schema";
import { navigate, route, urlPath } from "../nav/route";
import { useNetworks, useProjects } from "../pages/networks/data";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";
import type { FieldSpec } from "../ui/field";
import { Task } from "./task";
import { vmPath } from "./vm";

const t = text.projectMove;
const choices = (names: string[]) => names.map((name): [string, string] => [name, name]);

function Move({ vm }: { vm: Vm }) {
  const projects = useProjects();
  const others = (projects ?? []).map(({ name = "" }) => name).filter((name) => name !== vm.project);
  const networks = useNetworks() ?? [];
  // Each project has its own field, so that a choice does not stay when the project changes.
  const networkIn = (project: string): FieldSpec => ({
    name: `network:${project}`,
    path: "network",
    label: t.network,
    hint: t.networkHint,
    kind: "select",
    options: [["", t.sameNetworks], ...choices([...new Set(["nat", ...networks.filter((network) => network.project === project).map(({ name }) => name)])])],
    when: ({ toProject }) => toProject === project && Boolean(vm.spec.nics?.length),
  });
  const body = ({ toProject, newName, ...values }: Values) => ({ toProject, newName: newName === vm.name ? undefined : newName, network: values[`network:${toProject}`] || undefined });
  const command = (values: Values) => {
    const { toProject, newName, network } = body(values);
    return novacron("vm move", [vm.name], { project: inProject(vm.project), "to-project": toProject || "PROJECT", name: newName, network });
  };
  const run = async (values: Values) => {
    await change("POST", `${vmPath(vm)}:move`, body(values));
    new Task(vm.name).succeed(t.moved(values.toProject));
    // The VM's own page may have followed it already.
    const page = urlPath`/vms/${values.toProject}/${values.newName}`;
    if (route.get().path !== page) navigate(page);
  };
  return (
    <ActionDialog
      title={t.title(vm.name)}
      verb={t.verb}
      disabled={!others.length}
      fields={[
        { name: "toProject", label: t.project, kind: "select", required: true, options: [["", text.create.choose], ...choices(others)] },
        { name: "newName", label: t.name, required: true, value: vm.name },
        ...others.map(networkIn),
      ]}
      command={command}
      run={run}
    >
      <p>{t.effect}</p>
      {projects && !others.length && <p class="message">{t.noProject}</p>}
    </ActionDialog>
  );
}

export const moveToProject = (vm: Vm) => openDialog(<Move vm={vm} />);
