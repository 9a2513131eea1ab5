// The user's session. The credential itself is in a cookie that scripts cannot read.
import { Cell } from "../live/cell";
import { ApiError, get, post, renewal, send } from "./call";

export interface Session {
  credential?: string;
  credentialId?: string;
  role?: string;
  /** The only project that the credential is for; absent for the whole cluster. */
  project?: string;
  expiresAt?: string;
  /** The identity provider, if the user signed in through one. */
  issuer?: string;
  /** The actions of a grant, such as `power,console`; absent if the role has no limit. */
  only?: string;
  /** With `only`: the labels of the VMs that the user sees. */
  labels?: Record<string, string>;
}

/** `undefined` until the cluster has responded; `null` if the user is not signed in. */
export const session = new Cell<Session | null | undefined>(undefined);
/** Whether the session ended while the page was open. */
export const sessionEnded = new Cell(false);

/** Whether the one-time code in the URL was rejected. */
export const codeRejected = new Cell(false);

let renewed: Promise<void> | undefined;
let resume: () => void = () => undefined;

renewal.ask = () => {
  // Before the first sign-in, the sign-in page is shown instead of the dialog. Waiting requests are retried afterwards.
  sessionEnded.set(Boolean(session.get()));
  return (renewed ??= new Promise((done) => (resume = done)));
};

/** Signs in with a credential or with a one-time code. */
export async function signIn(secret: string): Promise<void> {
  adoptSession(await post<Session>("/v1/session", { secret }));
}

/** Lists the identity providers for sign-in. */
export const issuers = async (): Promise<string[]> => (await get<{ issuers?: string[] }>("/v1/session/issuers")).issuers ?? [];

/** Why a sign-in through an identity provider failed: the cluster's error, or the provider's error code. */
export const signInError = new Cell<unknown>(undefined);

/** The path to which an identity provider redirects back. */
const REDIRECT_PATH = "/signed-in";
const RETURN_TO_KEY = "novacron-back";

/** Redirects to an identity provider, and remembers the current page for this tab. */
export async function redirectToIssuer(issuer: string, project: string): Promise<void> {
  const { url } = await post<{ url: string }>("/v1/session:begin", { issuer, project, origin: location.origin });
  sessionStorage.setItem(RETURN_TO_KEY, location.pathname + location.search);
  location.assign(url);
}

/** Completes a sign-in after the redirect from an identity provider. */
async function finishSignIn(): Promise<void> {
  const params = new URLSearchParams(location.search);
  const back = sessionStorage.getItem(RETURN_TO_KEY) ?? "/";
  // Remove the code from the URL, so that a reload does not send it again.
  history.replaceState(null, "", back.startsWith(REDIRECT_PATH) ? "/" : back);
  dispatchEvent(new PopStateEvent("popstate"));
  const [code, state] = [params.get("code"), params.get("state")];
  try {
    // An attacker can craft a link to this page, so never show free text from the URL.
    if (!code) throw /^[a-z_]{1,40}$/.exec(params.get("error") ?? "")?.[0] ?? "?";
    session.set(await post<Session>("/v1/session:finish", { code, state }));
  } catch (error) {
    signInError.set(error);
  }
}

/** Resumes the session if the user has signed in from another tab meanwhile. */
export async function recheckSession(): Promise<void> {
  const found = await get<Session>("/v1/session").catch(() => undefined);
  if (found) adoptSession(found);
}

function adoptSession(found: Session): void {
  session.set(found);
  sessionEnded.set(false);
  renewed = undefined;
  resume();
}

export async function signOut(): Promise<void> {
  await send("DELETE", "/v1/session");
  // Clear drafts and reload, so that nothing is left for the next user.
  sessionStorage.clear();
  location.assign("/");
}

/** Uses the browser's existing session, or signs in with the code that `novacron dashboard` put into the URL. */
export async function initSession(): Promise<void> {
  if (location.pathname === REDIRECT_PATH) await finishSignIn();
  if (session.get()) return;
  const fragment = new URLSearchParams(location.hash.slice(1));
  const code = fragment.get("code");
  if (code) {
    history.replaceState(history.state, "", location.pathname + location.search);
    // Each link from the view of all clusters brings a code. A session for each would evict the credential's other ones.
    if (fragment.has("keep")) await recheckSession();
    if (session.get()) return;
    if (await signIn(code).then(() => true, () => false)) return;
    codeRejected.set(true);
  }
  try {
    session.set(await get<Session>("/v1/session"));
  } catch (error) {
    if (error instanceof ApiError && error.status === 401) session.set(null);
    else setTimeout(initSession, 2000);
  }
}

const RANKS = ["viewer", "operator", "admin"];

/** Whether a grant limits the user to some actions on VMs. Most calls are then closed, even for reading. */
export const hasGrant = () => Boolean(session.get()?.only);

/** Whether the user may read hosts, nodes and the other objects of the whole cluster. */
export const seesCluster = () => !session.get()?.project && !hasGrant();

/** Whether the user may take an action that a grant can allow. */
export const may = (action: "power" | "console" | "snapshot" | "backup" | "restore") => hasRole("operator") || Boolean(session.get()?.only?.split(",").includes(action));

/** Whether the credential has at least this role and no grant, in the whole cluster if that is needed. */
export function hasRole(role: "operator" | "admin", where: "anywhere" | "cluster" = "anywhere"): boolean {
  const user = session.get();
  return !hasGrant() && RANKS.indexOf(user?.role ?? "") >= RANKS.indexOf(role) && (where === "anywhere" || !user?.project);
}
