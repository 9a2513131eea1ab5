// The access page: credentials and join tokens.
import { change } from "../../api/call";
import type { CreateTokenResponse, ListCredentialsResponse, ListTokensResponse, Token } from "../../api/schema";
import { may, session } from "../../api/session";
import { to } from "../../nav/route";
import { say } from "../../shell/notice";
import { text } from "../../text/more";
import { Act } from "../../ui/act";
import { useAsked } from "../../ui/asked";
import { Command, novacron } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import { Facts } from "../../ui/facts";
import { Heading } from "../../ui/heading";
import { Secret } from "../../ui/secret";
import { State } from "../../ui/state";
import { type Column, Table } from "../../ui/table";
import { Time } from "../../ui/time";
import { problem } from "../../ui/problem";
import { CredentialTable, createCredential } from "./credentials";

const t = text.access;

export function Access() {
  const { value, error } = useAsked<ListCredentialsResponse>(may("admin") ? "/v1/credentials?page.pageSize=1000" : undefined, { kinds: ["credential"], tells: true });
  if (!may("admin")) return <Heading title={text.pages.access ?? ""}><Own /></Heading>;
  return (
    <>
      <Heading
        title={text.pages.access ?? ""}
        actions={
          <button type="button" class="main" data-key="c" onClick={() => createCredential()}>
            {t.add}
          </button>
        }
      />
      {error !== undefined && <p class="wrong">{problem(error)}</p>}
      <section>
        <h2>{t.credentials}</h2>
        <CredentialTable rows={value?.credentials ?? []} />
        <Command line={novacron("credential list")} />
      </section>
      {may("admin", "cluster") && <Tokens />}
    </>
  );
}

/** Shows a non-admin's own credential. */
function Own() {
  const own = session.get();
  return (
    <Facts
      of={[
        [t.own, own?.credential],
        [t.role, own?.role],
        [text.columns.project, own?.project || t.whole],
        [t.expires, own?.expiresAt ? <Time at={own.expiresAt} /> : t.never],
      ]}
    />
  );
}

const TOKENS: Column<Token>[] = [
  { id: "node", name: t.node, by: ({ node = "" }) => node, cell: ({ node }) => node || text.create.any },
  { id: "state", name: text.columns.state, by: ({ status = "" }) => status, cell: ({ status }) => <State state={status} /> },
  { id: "expires", name: t.expires, by: ({ expiresAt = "" }) => expiresAt, cell: ({ expiresAt }) => <Time at={expiresAt} /> },
  {
    id: "actions",
    name: text.operations.actions,
    cell: ({ id, status }) =>
      status === "open" && (
        <button type="button" class="small" onClick={() => void change("DELETE", to`/v1/tokens/${id}`).then(undefined, (error: Error) => say(error.message))}>
          {t.revoke}
        </button>
      ),
  },
];

function createToken(): void {
  openDialog(
    <Act
      title={t.addToken}
      verb={t.addToken}
      fields={[
        { name: "node", label: t.node, hint: t.nodeHint },
        { name: "minutes", label: t.minutes, kind: "number", value: "15", path: "ttlSeconds" },
      ]}
      command={({ node, minutes }) => novacron("token create", [], { node, ttl: `${minutes || 15}m` })}
      run={async ({ node, minutes }) => {
        const made = await change<CreateTokenResponse>("POST", "/v1/tokens", { node, ttlSeconds: Number(minutes || 15) * 60 });
        return <Secret title={t.tokenMade} hint={t.tokenHint} secret={novacron("join", [made.token])} command />;
      }}
    />,
  );
}

function Tokens() {
  const tokens = useAsked<ListTokensResponse>("/v1/tokens?page.pageSize=1000", { kinds: ["token"] }).value?.tokens ?? [];
  return (
    <section>
      <header>
        <h2>{t.tokens}</h2>
        <button type="button" class="small" onClick={createToken}>
          {t.addToken}
        </button>
      </header>
      <Table minor name={t.tokens} columns={TOKENS} rows={tokens} id={({ id = "" }) => id} order="-expires" empty={<p>{t.noTokens}</p>} />
    </section>
  );
}
