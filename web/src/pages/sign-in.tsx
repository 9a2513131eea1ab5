// Sign-in through an identity provider or with a credential: a page at first, and a dialog when a session has ended.
import { useEffect, useState } from "preact/hooks";
import { Refusal } from "../api/call";
import { issuers, leaveFor, lookAgain, signIn, spent, turnedAway } from "../api/session";
import { useCell } from "../live/cell";
import { text } from "../text";
import { problem } from "../ui/problem";
import { Dialog } from "../ui/dialog";
import { Field } from "../ui/field";

/** The identity providers; empty while loading or after an error. */
function useIssuers(): string[] {
  const [names, setNames] = useState<string[]>([]);
  useEffect(() => void issuers().then(setNames, () => undefined), []);
  return names;
}

const Wrong = ({ error }: { error: unknown }) =>
  error === undefined ? null : (
    <p class="wrong" role="alert">
      {problem(error)}
    </p>
  );

/** A button for each identity provider. A user with roles in several projects must also choose a project. */
function Providers({ names }: { names: string[] }) {
  const refused = useCell(turnedAway);
  const [project, setProject] = useState("");
  const [busy, setBusy] = useState(false);
  const leave = async (name: string) => {
    setBusy(true);
    await leaveFor(name, project.trim()).catch((error) => {
      turnedAway.set(error);
      setBusy(false);
    });
  };
  const asksProject = refused instanceof Refusal && "project" in refused.fields;
  return (
    <div class="providers">
      <Wrong error={typeof refused === "string" ? text.signIn.refused(refused) : refused} />
      {asksProject && <Field name="project" label={text.signIn.project} required current={project} onChange={setProject} hint={text.signIn.projectHint} />}
      {names.map((name) => (
        <button key={name} type="button" class="main" disabled={busy} onClick={() => void leave(name)}>
          {text.signIn.at(name)}
        </button>
      ))}
      {names.length > 0 && <p class="hint">{text.signIn.or}</p>}
    </div>
  );
}

function Form() {
  const [bearer, setBearer] = useState("");
  const [error, setError] = useState<unknown>();
  const [busy, setBusy] = useState(false);
  const submit = async (event: Event) => {
    event.preventDefault();
    setBusy(true);
    await signIn(secret(bearer)).catch(setError);
    setBusy(false);
  };
  return (
    <form onSubmit={submit}>
      <Field name="credential" label={text.signIn.credential} kind="secret" required current={bearer} onChange={setBearer} hint={text.signIn.hint} />
      <Wrong error={error} />
      <button class="main" disabled={busy || !bearer.trim()}>
        {busy ? text.form.busy : text.signIn.verb}
      </button>
    </form>
  );
}

/** Extracts the secret from a credential, a one-time code, an authorization header or an access file. */
function secret(typed: string): string {
  const file = /"bearer"\s*:\s*"([^"]+)"/.exec(typed)?.[1];
  return file ?? typed.trim().replace(/^(authorization:\s*)?bearer\s+/i, "");
}

export const SignIn = () => (
  <main class="sign-in">
    <img src="/icon.svg" alt="" width="36" height="36" />
    <h1>{text.signIn.title}</h1>
    {useCell(spent) && <p class="message">{text.signIn.spent}</p>}
    <Providers names={useIssuers()} />
    <Form />
  </main>
);

/** The dialog after a session has ended. An identity provider opens in a new tab, so that this page keeps its input. */
export function SignInAgain() {
  const names = useIssuers();
  useEffect(() => {
    const look = () => void lookAgain();
    addEventListener("focus", look);
    return () => removeEventListener("focus", look);
  }, []);
  return (
    <Dialog title={text.signIn.again}>
      <p>{text.signIn.kept}</p>
      {names.length > 0 && (
        <p>
          <a href="/" target="_blank">
            {text.signIn.elsewhere}
          </a>
        </p>
      )}
      <Form />
    </Dialog>
  );
}
