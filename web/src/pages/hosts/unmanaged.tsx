// A host's orphaned disks and foreign VMs.
import { send } from "../../api/call";
import type { Host, ListForeignVmsResponse, ListOrphansResponse, Orphan } from "../../api/schema";
import { hasRole } from "../../api/session";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { ActionDialog } from "../../ui/action-dialog";
import { useFetch } from "../../ui/fetch";
import { Command, novacron } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import { State } from "../../ui/state";
import { bytes } from "../../ui/units";
import { adopt } from "./adopt";

const t = text.hosts;

function remove(host: string, orphan: Orphan, done: () => void): void {
  const name = orphan.name || orphan.orphan || "";
  openDialog(
    <ActionDialog
      title={t.deleteOrphan(name)}
      verb={text.form.delete}
      danger
      confirm={name}
      command={() => novacron("host delete-orphan", [host, orphan.orphan], { "end-guest": orphan.running })}
      run={async () => {
        await send("DELETE", `${urlPath`/v1/hosts/${host}/orphans/${orphan.orphan}`}${orphan.running ? "?endGuest=true" : ""}`);
        // The deletion causes no event, so refetch.
        done();
      }}
    >
      <p>{t.deleteOrphanEffect(bytes(orphan.sizeBytes))}</p>
    </ActionDialog>,
  );
}

export function Unmanaged({ host }: { host: Host }) {
  const reached = host.status === "ready" ? host.name : undefined;
  const { value, refetch } = useFetch<ListOrphansResponse>(reached && urlPath`/v1/hosts/${reached}/orphans`);
  const orphans = value?.orphans ?? [];
  const found = useFetch<ListForeignVmsResponse>(reached && host.foreign ? urlPath`/v1/hosts/${reached}/foreign` : undefined);
  const foreign = found.value?.vms ?? [];
  return (
    <>
      {orphans.length > 0 && (
        <section>
          <h2>{t.orphans}</h2>
          <p class="hint">{t.orphansHint}</p>
          <table class="plain">
            <tbody>
              {orphans.map((orphan) => (
                <tr key={orphan.orphan}>
                  <td>{orphan.name || orphan.orphan}</td>
                  <td>{bytes(orphan.sizeBytes)}</td>
                  <td>{orphan.reason}</td>
                  <td>
                    {hasRole("admin", "cluster") && (
                      <button type="button" class="small danger-text" onClick={() => remove(host.name ?? "", orphan, refetch)}>
                        {text.form.delete}
                      </button>
                    )}
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </section>
      )}
      {foreign.length > 0 && (
        <section>
          <h2>{t.foreign}</h2>
          <p class="hint">{t.foreignHint}</p>
          <table class="plain">
            <tbody>
              {foreign.map((vm) => (
                <tr key={vm.uuid}>
                  <td>{vm.name}</td>
                  <td>
                    <State state={vm.running ? "running" : "stopped"} />
                  </td>
                  <td>
                    {hasRole("operator", "cluster") && (
                      <button type="button" class="small" onClick={() => adopt({ host: host.name, vm, done: found.refetch })}>
                        {text.adoption.verb}
                      </button>
                    )}
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
          <Command line={novacron("host foreign", [host.name])} />
        </section>
      )}
    </>
  );
}
