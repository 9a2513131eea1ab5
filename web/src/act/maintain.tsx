// Maintains hosts one after the other: drains each, waits for its reboot, and brings its VMs back.
import { change, get } from "../api/call";
import type { Host, Outcome } from "../api/schema";
import { urlPath } from "../nav/route";
import { hostState } from "../pages/hosts/load";
import type { Notice } from "../shell/notice";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { openDialog } from "../ui/dialog";
import { errorMessage } from "../ui/errors";
import { Task, completion, keepTabOpen, progressMeter } from "./task";
import { Names } from "./vm";

const t = text.maintenance;
const POLL_MS = 2000;
const WAIT_MAX_MS = 24 * 3_600_000;

/** Whether the host's node runs and drives it. */
const isUp = ({ status, awayMs }: Host) => status === "ready" && !Number(awayMs ?? 0);

class Maintenance {
  private task: Task;
  private done = 0;
  private cancelled = false;

  constructor(private names: string[], label: string) {
    this.task = new Task(label);
  }

  async run(): Promise<void> {
    for (const name of this.names) {
      try {
        await this.maintain(name);
        this.done++;
      } catch (error) {
        return this.task.fail(t.stopped(name, this.done, this.names.length, errorMessage(error)), { address: urlPath`/hosts/${name}` });
      }
    }
    this.task.succeed();
  }

  private async maintain(name: string): Promise<void> {
    const path = urlPath`/v1/hosts/${name}`;
    this.report(t.draining(name));
    // Somebody else may have closed it since the dialog, and restoring it would undo that.
    await this.expect(path, "ready");
    await this.operate(`${path}:drain`, t.draining(name));
    await this.expect(path, "drained");
    await this.awaitReboot(name, path);
    this.report(t.restoring(name));
    await this.operate(`${path}:restore`, t.restoring(name));
  }

  private async operate(path: string, step: string): Promise<void> {
    const describe = progressMeter();
    await completion(await change<Outcome>("POST", path), (operation) => this.report([step, describe(operation)].filter(Boolean).join(", ")));
  }

  private async expect(path: string, wanted: string): Promise<void> {
    const state = hostState(await get<Host>(path));
    if (state !== wanted) throw new Error(t.unexpected(state));
  }

  /** Waits until the host was down and is up again, or is up and the user continues. Polls, because a hidden tab gets no events. */
  private async awaitReboot(name: string, path: string): Promise<void> {
    let [wasDown, confirmed] = [false, false];
    const proceed = () => void (confirmed = true);
    for (const end = Date.now() + WAIT_MAX_MS; Date.now() < end; await new Promise((wake) => setTimeout(wake, POLL_MS))) {
      // A read may fail while the rebooted node is away.
      const host = await get<Host>(path).catch(() => undefined);
      wasDown ||= host !== undefined && !isUp(host);
      if (host && isUp(host) && (wasDown || confirmed)) return;
      this.report(wasDown ? t.down(name) : t.drained(name), wasDown ? [] : [[t.proceed, proceed]]);
    }
    throw new Error(t.timedOut);
  }

  /** Shows the current step. Throws if the user has cancelled, so that no further step begins; a running operation continues. */
  private report(step: string, buttons: Notice["buttons"] = []): void {
    if (this.cancelled) throw new Error(text.results.cancelled);
    const cancel = () => void (this.cancelled = true);
    this.task.progress(`${text.results.of(this.done + 1, this.names.length)}: ${step}`, { buttons: [...buttons, [text.form.cancel, cancel]] });
  }
}

/** Opens the dialog to maintain these hosts, out of `selected`. */
export function maintain(hosts: Host[], selected: number): void {
  const sorted = [...hosts].sort((a, b) => a.name.localeCompare(b.name, undefined, { numeric: true }));
  const label = `${t.verb} ${text.verbs.hosts(hosts)}`;
  const run = async () => void keepTabOpen(() => new Maintenance(sorted.map(({ name }) => name), label).run());
  openDialog(
    <ActionDialog title={t.title(label, hosts.length)} verb={t.verb} run={run}>
      <p>{t.effect}</p>
      <Names rows={sorted} />
      {selected > hosts.length && <p class="hint">{t.skipped(selected - hosts.length)}</p>}
      <p class="hint">{t.keepOpen}</p>
    </ActionDialog>,
  );
}
