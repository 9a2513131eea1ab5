// Reads backups, their statuses, policies and stores.
import { get } from "../../api/call";
import type { Backup, BackupPolicy, BackupStatus, Store } from "../../api/schema";
import { seesCluster } from "../../api/session";
import { VMS_MAX } from "../../live/cluster";
import { urlPath } from "../../nav/route";
import { useFetch } from "../../ui/fetch";
import { formatMessage } from "../../ui/message";

/** A node reads all its VMs or backups for these lists, and a policy's run changes them often. */
const MIN_INTERVAL_MS = 3000;
/** A backup gets old without an event. */
const STATUS_POLL_MS = 60_000;

/** Reads the rows in the field `name` from all pages of a list, up to `VMS_MAX`. `path` must have a query. */
export async function readAll<T>(path: string, name: string, signal?: AbortSignal): Promise<T[]> {
  const rows: T[] = [];
  let token = "";
  do {
    const page: { nextPageToken?: string } & Record<string, unknown> = await get(`${path}&page.pageToken=${encodeURIComponent(token)}`, signal);
    rows.push(...((page[name] as T[] | undefined) ?? []));
    token = page.nextPageToken ?? "";
  } while (token && rows.length < VMS_MAX);
  return rows;
}

/** The path of a project's list, with the largest pages. `-` stands for all projects. */
export const listPath = (project: string, list: string, filter = "") => urlPath`/v1/projects/${project}/${list}?page.pageSize=1000&page.filter=${filter}`;

/** Fetches a whole list. Returns `undefined` until it is there. */
export const useList = <T>(path: string | undefined, name: string, kinds: string[], pollMs = 0) =>
  useFetch<T[]>(path, { kinds, pollMs, minIntervalMs: MIN_INTERVAL_MS, read: (path, signal) => readAll(path, name, signal) }).value;

export const useStatuses = (project = "-", filter = "") =>
  useList<BackupStatus>(listPath(project, "backup-statuses", filter), "statuses", ["backup", "backup policy", "store", "vm"], STATUS_POLL_MS);

export const useBackups = (project: string, filter: string) => useList<Backup>(listPath(project, "backups", filter), "backups", ["backup", "vm"]);

/** The cluster's stores and policies. Each is absent until it is read, and always for a project's members and with a grant. */
export interface Setup {
  stores?: Store[];
  policies?: BackupPolicy[];
}

export function useSetup(): Setup {
  const path = (list: string) => (seesCluster() ? `/v1/${list}?page.pageSize=1000` : undefined);
  return {
    stores: useList<Store>(path("stores"), "stores", ["store", "backup"]),
    policies: useList<BackupPolicy>(path("backup-policies"), "backupPolicies", ["backup policy", "vm"]),
  };
}

/** Formats the cluster's reason, without a final remedy in the CLI: the page has a button for that. */
export const reason = (message = "") => message && `${formatMessage(message.replace(/(; [^;`]*`|\. [^.:]*: )novacron .*$/, ""))}.`;
