// Lists, creates and revokes credentials.
import { ApiError, change, get } from "../../api/call";
import type { CreateCredentialResponse, Credential, ListProjectsResponse, Version } from "../../api/schema";
import { session } from "../../api/session";
import { cluster } from "../../live/freshness";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { ActionDialog } from "../../ui/action-dialog";
import { useFetch } from "../../ui/fetch";
import { WHOLE_CLUSTER, novacron, scopeOption } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import type { Values } from "../../ui/draft";
import { Labels } from "../../ui/facts";
import { Secret } from "../../ui/secret";
import { State } from "../../ui/state";
import { type Column, Table } from "../../ui/table";
import { Time } from "../../ui/time";
import { PAIRS, fromLines, words } from "../create/pairs";

const t = text.access;
const DAY = 86_400;

/** Builds an access file for the CLI, as `novacron credential create --access-out` does. */
async function accessFile(bearer = "", project = ""): Promise<string> {
  const { authority, clusterId } = await get<Version>("/v1/version");
  const endpoints = (cluster.get()?.nodes ?? []).map(({ apiAddress }) => apiAddress);
  return `${JSON.stringify({ endpoints, authority, server_name: `${clusterId}.novacron`, bearer, project: ["", WHOLE_CLUSTER].includes(project) ? undefined : project }, null, 2)}\n`;
}

/** The dashboard's URL for other users. This page may be served by a proxy on the user's own machine. */
export function dashboardUrl(): string {
  const node = cluster.get()?.nodes?.[0]?.apiAddress;
  return /^(127\.|localhost$)/.test(location.hostname) && node ? `https://${node}/` : `${location.origin}/`;
}

/** A credential has either a limit or a role. */
function rights({ role, group = "", actions }: Values): { role?: string; only?: string } {
  const only = group.trim() ? `load:${group.trim()}` : words(actions).join();
  return only ? { only } : { role };
}

async function create(values: Values) {
  const { name, project, days, group = "", actions } = values;
  const [labels, isGrant] = [fromLines(values.labels), words(actions).length > 0];
  if (isGrant && group.trim()) throw ApiError.invalid("only", t.actionsOrLoad);
  if (!isGrant && Object.keys(labels).length) throw ApiError.invalid("labels", t.needsActions);
  const invite = values.invite === "true";
  const created = await change<CreateCredentialResponse>("POST", "/v1/credentials", { name, ...rights(values), labels, project, ttlSeconds: Number(days || 90) * DAY, invite });
  if (invite) return <Secret title={t.invitation(name ?? "")} hint={t.invitationHint} secret={created.link ?? ""} />;

  const content = await accessFile(created.bearer, project).catch(() => "");
  return <Secret title={t.created(name ?? "")} hint={group.trim() ? text.groupActions.onlyCreated : t.createdHint(dashboardUrl())} secret={created.bearer ?? ""} file={content ? { name: `${name}.json`, content } : undefined} />;
}

function command(values: Values): string {
  const { name, project, days, labels, invite } = values;
  const label = Object.entries(fromLines(labels)).map((pair) => pair.join("="));
  return novacron("credential create", [name], { ...rights(values), label, ...scopeOption(project), ttl: `${days || 90}d`, invite: Boolean(invite), "access-out": !invite && `${name || "NAME"}.json` });
}

function NewCredential({ project: first }: { project: string }) {
  const { value } = useFetch<ListProjectsResponse>("/v1/projects?page.pageSize=1000");
  const projects = (value?.projects ?? []).map(({ name = "" }): [string, string] => [name, name]);
  const own = session.get()?.project;
  return (
    <ActionDialog
      title={t.add}
      verb={t.add}
      fields={[
        { name: "name", label: text.columns.name, required: true },
        { name: "role", label: t.role, kind: "select", options: t.roles, value: "viewer" },
        { name: "project", label: text.columns.project, kind: "select", options: own ? [[own, own]] : [[WHOLE_CLUSTER, t.whole], ...projects], value: first || own || WHOLE_CLUSTER },
        { name: "days", label: t.days, kind: "number", value: "90", path: "ttlSeconds" },
        { name: "invite", label: t.invite, hint: t.inviteHint, kind: "check" },
        { name: "actions", label: t.actions, hint: t.actionsHint, path: "only" },
        { name: "labels", label: t.labels, kind: "pairs", format: PAIRS, hint: t.labelsHint },
        { name: "group", label: text.groupActions.only, hint: text.groupActions.onlyHint },
      ]}
      command={command}
      run={create}
    />
  );
}

export const createCredential = (project = "") => openDialog(<NewCredential project={project} />);

function revoke({ name = "", id, project }: Credential): void {
  openDialog(
    <ActionDialog
      title={t.revokeTitle(name)}
      verb={t.revoke}
      danger
      confirm={name}
      command={() => novacron("credential revoke", [name], { project: project || WHOLE_CLUSTER })}
      run={() => change("POST", urlPath`/v1/credentials/${id}` + ":revoke")}
    >
      <p>{t.revokeEffect}</p>
    </ActionDialog>,
  );
}

const state = ({ revoked, expiresAt }: Credential) => (revoked ? "revoked" : expiresAt && Date.parse(expiresAt) < Date.now() ? "expired" : "valid");

function CredentialState({ row }: { row: Credential }) {
  if (!row.invitedUntil || state(row) !== "valid") return <State state={state(row)} />;
  return Date.parse(row.invitedUntil) < Date.now() ? <State state="expired" word={t.invitationExpired} /> : <State state="queued" word={t.invited} />;
}

const COLUMNS: Column<Credential>[] = [
  { id: "name", name: text.columns.name, share: 1.5, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "state", name: text.columns.state, share: 1.1, sortKey: state, cell: (row) => <CredentialState row={row} /> },
  { id: "role", name: t.role, share: 1.5, sortKey: ({ role = "" }) => role, cell: ({ role, only }) => (only ? <span title={only}>{text.nav.only(only)}</span> : role) },
  { id: "labels", name: t.vmLabels, wide: true, cell: ({ labels }) => <Labels labels={labels} /> },
  { id: "project", name: text.columns.project, share: 1.2, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project || t.whole },
  { id: "invited", name: t.invitedUntil, share: 1.2, wide: true, sortKey: ({ invitedUntil = "" }) => invitedUntil, cell: ({ invitedUntil, revoked }) => !revoked && <Time at={invitedUntil} /> },
  { id: "expires", name: t.expires, wide: true, sortKey: ({ expiresAt = "" }) => expiresAt, cell: ({ expiresAt }) => (expiresAt ? <Time at={expiresAt} /> : t.never) },
  {
    id: "actions",
    name: text.operations.actions,
    cell: (row) =>
      state(row) === "valid" && (
        <button type="button" class="small danger-text" onClick={() => revoke(row)}>
          {t.revoke}
        </button>
      ),
  },
];

export const CredentialTable = ({ rows }: { rows: Credential[] }) => (
  <Table secondary name={t.credentials} columns={COLUMNS} rows={rows} id={({ id = "" }) => id} order="name" empty={<p>{t.none}</p>} />
);
