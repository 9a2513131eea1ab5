// Identity providers, and the roles of their users and groups.
import { ApiError, change } from "../../api/call";
import type { Issuer, Member } from "../../api/schema";
import { hasRole, seesCluster } from "../../api/session";
import type { Codec } from "../../edit/codec";
import { edit } from "../../edit/dialog";
import type { Adjustment } from "../../edit/form";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { ActionDialog } from "../../ui/action-dialog";
import { AdminButton } from "../../ui/admin-button";
import { Command, WHOLE_CLUSTER, novacron } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import type { Values } from "../../ui/draft";
import { Labels } from "../../ui/facts";
import { Heading } from "../../ui/heading";
import { ActionGroup } from "../../ui/outdated";
import { type Column, Table } from "../../ui/table";
import { useList } from "../backups/data";
import { words } from "../create/pairs";
import { dashboardUrl } from "./credentials";
import { AccessTabs } from "./tabs";

const t = text.issuers;
const m = text.members;

const addIssuer = () => edit({ kind: "issuer", title: t.add, verb: t.add, adjust: { scopes: { placeholder: "profile" }, groupsClaim: { placeholder: "groups" } }, children: <p>{t.addEffect(`${dashboardUrl()}signed-in`)}</p> });

const changeIssuer = (issuer: Issuer) => edit({ kind: "issuer", object: issuer, title: t.changeTitle(issuer.name ?? "") });

function deleteIssuer({ name = "" }: Issuer): void {
  openDialog(
    <ActionDialog title={t.deleteTitle(name)} verb={text.form.delete} danger confirm={name} command={() => novacron("issuer delete", [name])} run={() => change("DELETE", urlPath`/v1/issuers/${name}`)}>
      <p>{t.deleteEffect}</p>
    </ActionDialog>,
  );
}

const ACTIONS: Codec<string> = { show: String, parse: (typed) => words(typed).join() };
const hasActions = ({ only }: Values) => words(only).length > 0;

/** A member has either a list of actions or a role. */
const MEMBER_FIELDS: Record<string, Adjustment> = { only: { codec: ACTIONS }, role: { when: (values) => !hasActions(values) } };

function checkMember(values: Values): void {
  if (values.labels?.trim() && !hasActions(values)) throw ApiError.invalid("labels", text.access.needsActions);
}

function checkNewMember(values: Values): void {
  if (Boolean(values.user?.trim()) === Boolean(values.group?.trim())) throw ApiError.invalid("group", m.userOrGroup);
  checkMember(values);
}

const nameOf = ({ user, group = "" }: Member) => user || m.group(group);

const addMember = () => edit({ kind: "member", title: m.add, verb: m.add, adjust: MEMBER_FIELDS, check: checkNewMember, more: ({ project }) => ({ project: project?.trim() || WHOLE_CLUSTER }) });

const changeMember = (member: Member) => edit({ kind: "member", object: member, title: m.changeTitle(nameOf(member)), adjust: MEMBER_FIELDS, check: checkMember, children: <p>{m.changeEffect}</p> });

function removeMember(member: Member): void {
  const key = { issuer: member.issuer, user: member.user, group: member.group, project: member.project };
  openDialog(
    <ActionDialog title={m.removeTitle(nameOf(member))} verb={m.remove} danger command={() => novacron("member remove", [], key)} run={() => change("POST", "/v1/members:remove", key)}>
      <p>{m.removeEffect}</p>
    </ActionDialog>,
  );
}

const ISSUERS: Column<Issuer>[] = [
  { id: "name", name: text.columns.name, sortKey: ({ name = "" }) => name, cell: ({ name }) => name },
  { id: "url", name: t.url, share: 2.5, wide: true, cell: ({ url }) => <span title={url}>{url}</span> },
  { id: "client", name: t.clientId, wide: true, cell: ({ clientId }) => clientId },
  {
    id: "actions",
    name: text.operations.actions,
    cell: (row) => (
      <span class="actions">
        <AdminButton label={text.vm.change} act={() => changeIssuer(row)} />
        <AdminButton label={text.form.delete} danger act={() => deleteIssuer(row)} />
      </span>
    ),
  },
];

const MEMBERS: Column<Member>[] = [
  { id: "name", name: m.who, share: 1.5, sortKey: nameOf, cell: nameOf },
  { id: "issuer", name: m.issuer, wide: true, sortKey: ({ issuer = "" }) => issuer, cell: ({ issuer }) => issuer },
  { id: "role", name: text.access.role, share: 1.5, wide: true, sortKey: ({ role = "" }) => role, cell: ({ role, only }) => (only ? text.nav.only(only) : role) },
  { id: "labels", name: text.access.vmLabels, wide: true, cell: ({ labels }) => <Labels labels={labels} /> },
  { id: "project", name: text.columns.project, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project || text.access.whole },
  {
    id: "actions",
    name: text.operations.actions,
    share: 1.3,
    cell: (row) => (
      <span class="actions">
        <button type="button" class="small" onClick={() => changeMember(row)}>
          {text.vm.change}
        </button>
        <button type="button" class="small danger-text" onClick={() => removeMember(row)}>
          {m.remove}
        </button>
      </span>
    ),
  },
];

export function SignOn() {
  const isAdmin = hasRole("admin");
  const issuers = useList<Issuer>(isAdmin && seesCluster() ? "/v1/issuers?page.pageSize=1000" : undefined, "issuers", ["issuer"]);
  const members = useList<Member>(isAdmin ? "/v1/members?page.pageSize=1000" : undefined, "members", ["member", "issuer"]);
  if (!isAdmin) return <Heading title={text.pages.access ?? ""}>{text.access.adminsOnly}</Heading>;

  return (
    <>
      <Heading title={text.pages.access ?? ""} />
      <AccessTabs current="sign-on" />
      {seesCluster() && (
        <section>
          <header>
            <h2>{t.title}</h2>
            <ActionGroup>
              <AdminButton label={t.add} act={addIssuer} />
            </ActionGroup>
          </header>
          <p class="hint">{t.what}</p>
          <Table secondary name={t.title} columns={ISSUERS} rows={issuers ?? []} id={({ name = "" }) => name} order="name" empty={issuers && <p>{t.none}</p>} />
          <Command line={novacron("issuer list")} />
        </section>
      )}
      <section>
        <header>
          <h2>{m.title}</h2>
          <ActionGroup>
            <button type="button" class="small" disabled={issuers?.length === 0} onClick={addMember}>
              {m.add}
            </button>
          </ActionGroup>
        </header>
        <p class="hint">{m.what}</p>
        <Table secondary name={m.title} columns={MEMBERS} rows={members ?? []} id={({ project, issuer, user, group }) => JSON.stringify([project, issuer, user, group])} order="name" empty={members && <p>{m.none}</p>} />
        <Command line={novacron("member list")} />
      </section>
    </>
  );
}
