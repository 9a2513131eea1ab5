// A VM's backups, and what to do if it has no recent one.
import { backUp } from "../../act/backup";
import type { Vm } from "../../api/schema";
import { text } from "../../text/more";
import { Command, inProject, novacron } from "../../ui/command";
import { ActionGroup } from "../../ui/outdated";
import { useBackups, useSetup, useStatuses } from "../backups/data";
import { BackupTable } from "../backups/list";
import { Tasks, aboutVm, canBackUp } from "../backups/tasks";

const TITLE = text.pages.backups ?? "";

export function VmBackups({ vm }: { vm: Vm }) {
  const setup = useSetup();
  const status = useStatuses(vm.project, `vm=${vm.name}`)?.[0];
  // By id, because another VM may have had the same name.
  const selector = `vm_id=${vm.id}`;
  const backups = useBackups(vm.project ?? "", selector);
  return (
    <>
      {status && status.state !== "recent" && <Tasks tasks={[aboutVm(status, setup, true)]} />}
      <section>
        <header>
          <h2>{TITLE}</h2>
          {status && !vm.rental && canBackUp(status, setup) && (
            <ActionGroup>
              <button type="button" class="small" onClick={() => backUp(status, setup.stores)}>
                {text.backupActions.backUpNow}
              </button>
            </ActionGroup>
          )}
          {setup.stores?.length === 0 && <a href="/backups">{text.backupTasks.noStore}</a>}
        </header>
        <BackupTable name={TITLE} backups={backups} empty={text.backups.none} />
        <Command line={novacron("backup list", [], { project: inProject(vm.project), selector })} />
      </section>
    </>
  );
}
