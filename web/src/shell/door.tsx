// Shows the sign-in page without a session, and the sign-in dialog when a session ends.
import type { ComponentChildren } from "preact";
import { ended, session } from "../api/session";
import { useCell } from "../live/cell";
import { SignIn, SignInAgain } from "../pages/sign-in";
import { text } from "../text";
import { Dialogs } from "../ui/dialog";

export function Door({ children }: { children: ComponentChildren }) {
  const who = useCell(session);
  const over = useCell(ended);
  if (who === undefined) return <p class="connecting">{text.foot.connecting}</p>;
  if (who === null) return <SignIn />;
  return (
    <>
      {children}
      <Dialogs />
      {over && <SignInAgain />}
    </>
  );
}
