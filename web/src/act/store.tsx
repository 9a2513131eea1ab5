// Actions on stores for backups.
import { ApiError, change } from "../api/call";
import type { Store } from "../api/schema";
import { urlPath } from "../nav/route";
import { fromLines } from "../pages/create/pairs";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { Values } from "../ui/draft";
import type { FieldSpec } from "../ui/field";
import type { Group } from "../ui/groups";
import { begin, reportFailure } from "./backup";

const t = text.stores;
const path = (name?: string) => urlPath`/v1/stores/${name}`;

const FIELDS: FieldSpec[] = [
  { name: "name", label: text.columns.name, required: true },
  { name: "url", label: t.url, hint: t.urlHint, required: true },
  { name: "password", label: t.password, hint: t.passwordHint, kind: "secret", required: true },
  { name: "again", label: t.again, kind: "secret", required: true },
];

const GROUPS: Group[] = [
  {
    id: "s3",
    title: t.s3,
    fields: [
      { name: "accessKeyId", label: t.accessKeyId },
      { name: "secretAccessKey", label: t.secretAccessKey, kind: "secret" },
      { name: "region", label: t.region, placeholder: "us-east-1" },
      { name: "caPem", label: t.caPem, kind: "file" },
    ],
  },
  {
    id: "sftp",
    title: t.sftp,
    fields: [
      { name: "sshKey", label: t.sshKey, kind: "file" },
      { name: "sshHostKeys", label: t.sshHostKeys, hint: t.sshHostKeysHint, kind: "file" },
    ],
  },
  {
    id: "more",
    title: t.more,
    fields: [
      { name: "existing", label: t.existing, kind: "check" },
      { name: "appendOnly", label: t.appendOnly, hint: t.appendOnlyHint, kind: "check" },
      { name: "clusterBackups", label: t.clusterBackups, kind: "check", value: "true" },
      { name: "labels", label: text.columns.labels, hint: t.labelsHint, kind: "area" },
    ],
  },
];

/** The command names a file for each secret, and asks for the password. */
const createCommand = (v: Values) =>
  novacron("store create", [v.name, v.url || "URL"], {
    "s3-keys": v.accessKeyId && "FILE",
    region: v.region,
    "ca-file": v.caPem && "FILE",
    "ssh-key": v.sshKey && "FILE",
    "ssh-host-keys": v.sshHostKeys && "FILE",
    existing: v.existing === "true",
    "append-only": v.appendOnly === "true",
    "no-cluster-backups": !v.clusterBackups,
    label: (v.labels ?? "").split("\n"),
  });

async function create({ name, url, again, existing, appendOnly, clusterBackups, labels, ...secret }: Values): Promise<void> {
  if (again !== secret.password) throw ApiError.invalid("again", t.differs);
  const flags = { existing: existing === "true", appendOnly: appendOnly === "true", noClusterBackups: !clusterBackups };
  await change("POST", "/v1/stores", { name, url: url?.trim(), secret, labels: fromLines(labels), ...flags });
}

export function addStore(): void {
  openDialog(
    <ActionDialog title={t.add} verb={t.add} fields={FIELDS} groups={GROUPS} command={createCommand} run={create}>
      <p>{t.addEffect}</p>
    </ActionDialog>,
  );
}

/** An append-only store deletes nothing, so a hold makes no difference to it. */
export const needsConfirmation = ({ onHold, appendOnly }: Store) => Boolean(onHold && !appendOnly);

/** Opens the dialog that ends a store's hold. */
export function confirmStore({ name = "" }: Store): void {
  openDialog(
    <ActionDialog title={t.confirmTitle(name)} verb={t.confirm} danger confirm={name} command={() => novacron("store confirm", [name])} run={() => change("POST", `${path(name)}:confirm`)}>
      <p>{t.confirmEffect}</p>
    </ActionDialog>,
  );
}

export const scanStore = ({ name }: Store) => reportFailure(begin(t.scan, name, `${path(name)}:run`, { job: "scan" }));

export function checkStore({ name = "" }: Store): void {
  openDialog(
    <ActionDialog
      title={t.checkTitle(name)}
      verb={t.check}
      fields={[{ name: "readPercent", label: t.readPercent, kind: "number", required: true, value: "10" }]}
      command={({ readPercent }) => novacron("store check", [name], { read: `${readPercent}%` })}
      run={({ readPercent }) => begin(t.check, name, `${path(name)}:run`, { job: "check", readPercent: Number(readPercent) })}
    >
      <p>{t.checkEffect}</p>
    </ActionDialog>,
  );
}

export function removeStore({ name = "" }: Store): void {
  openDialog(
    <ActionDialog title={t.removeTitle(name)} verb={t.remove} danger confirm={name} command={() => novacron("store delete", [name])} run={() => change("DELETE", path(name))}>
      <p>{t.removeEffect}</p>
    </ActionDialog>,
  );
}
