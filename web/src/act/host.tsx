// Actions on hosts.
import { change } from "../api/call";
import type { Host, Outcome, PreviewDrainResponse } from "../api/schema";
import { navigate, urlPath } from "../nav/route";
import { PAIRS, fromLines, toLines } from "../pages/create/pairs";
import { showNotice } from "../shell/notice";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { useFetch } from "../ui/fetch";
import { COMMANDS_MAX, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import { forEach } from "./each";
import { completion, follow } from "./task";
import { Names } from "./vm";

const t = text.hosts;
const path = (host: Host) => urlPath`/v1/hosts/${host.name}`;

/** Acts on hosts, and follows the result in the footer. */
async function send(action: string, hosts: Host[]): Promise<void> {
  const label = `${text.hostVerbs[action] ?? action} ${text.verbs.hosts(hosts)}`;
  const request = (host: Host) => change<Outcome>("POST", `${path(host)}:${action}`);
  if (hosts.length === 1 && hosts[0]) follow(label, await request(hosts[0]));
  else forEach(label, hosts, async (host) => completion(await request(host)));
}

/** Uncordons or restores hosts. Both are harmless, so there is no confirmation. */
export const reopen = (action: "uncordon" | "restore", hosts: Host[]) => void send(action, hosts).catch((error: Error) => showNotice(error.message));

/** Starts an operation that checks whether the hosts' drivers respond. */
export const probe = (hosts: Host[]) =>
  void change<Outcome>("POST", "/v1/operations:probe", { hosts: hosts.map(({ name }) => name) }).then(
    ({ operation }) => navigate(urlPath`/operations/${operation}`),
    (error: Error) => showNotice(error.message),
  );

export function cordon(hosts: Host[]): void {
  const command = () => hosts.map(({ name }) => novacron("host cordon", [name])).join("\n");
  openDialog(
    <ActionDialog title={t.cordonTitle(text.verbs.hosts(hosts))} verb={t.cordon} command={hosts.length > COMMANDS_MAX ? undefined : command} run={() => send("cordon", hosts)}>
      <p>{t.cordonEffect}</p>
      {hosts.length > 1 && <Names rows={hosts} />}
    </ActionDialog>,
  );
}

export const drain = (host: Host) =>
  openDialog(
    <ActionDialog title={t.drainTitle(host.name ?? "")} verb={t.drain} command={() => novacron("host drain", [host.name])} run={() => send("drain", [host])}>
      <DrainPreview host={host} />
    </ActionDialog>,
  );

/** Shows where each VM of a host would go. */
export function DrainPreview({ host }: { host: Host }) {
  const { value } = useFetch<PreviewDrainResponse>(`${path(host)}:previewDrain`);
  const vms = value?.vms ?? [];
  const stay = vms.filter(({ fate }) => fate === "stays");
  return (
    <>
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
    </>
  );
}

/** Opens the dialog in which an admin confirms that a lost host is powered off, so that its VMs can fail over. */
export function confirmDead(host: Host): void {
  const name = host.name ?? "";
  openDialog(
    <ActionDialog title={t.confirmTitle(name)} verb={t.confirm} danger confirm={name} command={() => novacron("host confirm-dead", [name])} run={() => send("confirmDead", [host])}>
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
    const now = fromLines(typed);
    const set = Object.fromEntries(Object.entries(now).filter(([key, value]) => before[key] !== value));
    return { set, remove: Object.keys(before).filter((key) => !Object.hasOwn(now, key)) };
  };
  openDialog(
    <ActionDialog
      title={t.labelTitle(host.name ?? "")}
      verb={text.form.save}
      edits
      fields={[{ name: "labels", label: text.columns.labels, hint: t.labelHint, kind: "pairs", format: PAIRS, value: toLines(before), path: "set" }]}
      command={({ labels }) => {
        const { set, remove } = parts(labels);
        return novacron("host label", [host.name, ...Object.entries(set).map(([key, value]) => `${key}=${value}`), ...remove.map((key) => `${key}-`)]);
      }}
      run={({ labels }) => change("POST", `${path(host)}:label`, parts(labels))}
    />,
  );
}
