// The problems of the pages Backups, Capacity and Recovery that need not raise an alert.
import type { CapacityForecast, ListBackupStatusesResponse, Standby } from "../../api/schema";
import { urlPath } from "../../nav/route";
import { text } from "../../text";
import type { Problem } from "./problems";

const t = text.problems;
/** A resource that is full within this many days gets a warning. */
export const SOON_DAYS = 60;

export function backupProblems({ statuses = [], counts }: ListBackupStatusesResponse = {}): Problem[] {
  const [missing, failed] = [Number(counts?.missing ?? 0), Number(counts?.failed_test ?? 0)];
  const names = statuses.slice(0, missing).map(({ vm = "" }) => vm);
  const link: Problem["link"] = [t.show, "/backups"];
  const found: Problem[] = [];
  if (missing) found.push({ id: "backups", level: "warning", title: t.unsafe(missing, names[0] ?? ""), advice: t.unsafeAdvice(names, missing), link });
  if (failed) found.push({ id: "boot tests", level: "critical", title: t.failedTests(failed), advice: t.failedTestsAdvice, link });
  return found;
}

/** The resource that is fully allocated first. */
export const firstFull = ({ resources = [] }: CapacityForecast) => resources.filter(({ fullInDays }) => fullInDays !== undefined).sort((a, b) => (a.fullInDays ?? 0) - (b.fullInDays ?? 0))[0];

export function capacityProblems(forecast?: CapacityForecast): Problem[] {
  const first = forecast?.likeHost ? firstFull(forecast) : undefined;
  const days = first?.fullInDays ?? Infinity;
  if (!first || days > SOON_DAYS) return [];
  return [{ id: "capacity", level: days ? "warning" : "critical", title: t.full(first.resource, first.pool ?? "", days), advice: t.fullAdvice, link: [t.show, "/capacity"] }];
}

export const lastRehearsal = ({ runs = [] }: Standby) => runs.find(({ kind, result }) => kind === "rehearsal" && (result === "passed" || result === "failed"));

export function standbyProblems(standbys: Standby[] = []): Problem[] {
  return standbys.flatMap((standby) => {
    const { project = "", state, message, inbound, outbound } = standby;
    const isUnproven = state === "ok" && inbound?.copies?.length && !lastRehearsal(standby);
    const advice = (["overdue", "degraded", "failing"].includes(state) && (message || t.noReason)) || outbound?.problem || outbound?.rolledBack || (isUnproven && t.unproven);
    return advice ? [{ id: `standby ${project}`, level: "warning", title: t.standby(project), advice, link: [t.open, urlPath`/recovery/${project}`] }] : [];
  });
}
