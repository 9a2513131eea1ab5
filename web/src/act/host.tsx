// Actions on hosts.
import { change } from "../api/call";
import type { Host, Outcome, PreviewDrainResponse } from "../api/schema";
import { navigate, urlPath } from "../nav/route";
import { fromLines, toLines } from "../pages/create/pairs";
import { showNotice } from "../shell/notice";
import { text } from "../text";
import { ActionDialog } from "../ui/action-dialog";
import { useFetch } from "../ui/fetch";
import { novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";

const t = text.hosts;
const path = (host: Host) => urlPath`/v1/hosts/${host.name}`;

async function send(action: string, host: Host): Promise<void> {
  const { operation } = await change<Outcome>("POST", `${path(host)}:${action}`);
  showNotice(t.asked(text.hostVerbs[action] ?? action, host.name ?? ""), operation);
}

/** Uncordons or restores a host. Both are harmless, so there is no confirmation. */
export const reopen = (action: "uncordon" | "restore", host: Host) => void send(action, host).catch((error: Error) => showNotice(error.message));

/** Starts an operation that checks whether the host's driver responds. */
export const probe = (host: Host) =>
  void change<Outcome>("POST", "/v1/operations:probe", { hosts: [host.name] }).then(
    ({ operation }) => navigate(urlPath`/operations/${operation}`),
    (error: Error) => showNotice(error.message),
  );

export function cordon(host: Host): void {
  openDialog(
    <ActionDialog title={t.cordonTitle(host.name ?? "")} verb={t.cordon} command={() => novacron("host cordon", [host.name])} run={() => send("cordon", host)}>
      <p>{t.cordonEffect}</p>
    </ActionDialog>,
  );
}

export const drain = (host: Host) => openDialog(<Drain host={host} />);

/** The drain dialog, with a preview of where each VM would go. */
function Drain({ host }: { host: Host }) {
  const { value } = useFetch<PreviewDrainResponse>(`${path(host)}:previewDrain`);
  const vms = value?.vms ?? [];
  const stay = vms.filter(({ fate }) => fate === "stays");
  return (
    <ActionDialog title={t.drainTitle(host.name ?? "")} verb={t.drain} command={() => novacron("host drain", [host.name])} run={() => send("drain", host)}>
      <p>{value ? t.drainEffect(vms.length - stay.length, stay.length) : text.footer.connecting}</p>
      {vms.length > 0 && (
        <div class="scrolled" tabIndex={0} role="region" aria-label={t.preview}>
          <table class="plain">
            <thead>
              <tr>
                <th>{text.columns.name}</th>
                <th>{t.goesTo}</th>
              </tr>
            </thead>
            <tbody>
              {[...stay, ...vms.filter(({ fate }) => fate !== "stays")].map((row) => (
                <tr key={`${row.project}/${row.vm}`}>
                  <td>{row.vm}</td>
                  <td class={row.fate === "stays" ? "wrong" : ""}>{row.fate === "stays" ? `${t.stays}: ${row.reason}` : row.host || row.reason}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </ActionDialog>
  );
}

/** Opens the dialog in which an admin confirms that a lost host is powered off, so that its VMs can fail over. */
export function confirmDead(host: Host): void {
  const name = host.name ?? "";
  openDialog(
    <ActionDialog title={t.confirmTitle(name)} verb={t.confirm} danger confirm={name} command={() => novacron("host confirm-dead", [name])} run={() => send("confirmDead", host)}>
      <p>{t.confirmEffect}</p>
    </ActionDialog>,
  );
}

export function removeHost(host: Host): void {
  const name = host.name ?? "";
  const run = async () => {
    await change("DELETE", path(host));
    navigate("/hosts");
  };
  openDialog(
    <ActionDialog title={t.removeTitle(name)} verb={t.remove} danger confirm={name} command={() => novacron("host remove", [name])} run={run}>
      <p>{t.removeEffect}</p>
    </ActionDialog>,
  );
}

/** Opens the dialog to edit labels, typed as for the CLI: one `KEY=VALUE` per line. */
export function labelHost(host: Host): void {
  const before = host.labels ?? {};
  const parts = (typed?: string) => {
    const set = fromLines(typed);
    return { set, remove: Object.keys(before).filter((key) => !(key in set)) };
  };
  openDialog(
    <ActionDialog
      title={t.labelTitle(host.name ?? "")}
      verb={text.form.save}
      fields={[{ name: "labels", label: text.columns.labels, hint: t.labelHint, kind: "area", value: toLines(before), path: "set" }]}
      command={({ labels }) => {
        const { set, remove } = parts(labels);
        return novacron("host label", [host.name, ...Object.entries(set).map(([key, value]) => `${key}=${value}`), ...remove.map((key) => `${key}-`)]);
      }}
      run={({ labels }) => change("POST", `${path(host)}:label`, parts(labels))}
    />,
  );
}
