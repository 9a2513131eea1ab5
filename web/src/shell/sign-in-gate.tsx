// Shows the sign-in page without a session, and the sign-in dialog when a session ends. An invitation comes before both.
import type { ComponentChildren } from "preact";
import { sessionEnded, session } from "../api/session";
import { useCell } from "../live/cell";
import { Invitation, invitation } from "../pages/invitation";
import { SignIn, SignInAgain } from "../pages/sign-in";
import { text } from "../text";
import { Dialogs } from "../ui/dialog";
import { Review } from "./review";

export function SignInGate({ children }: { children: ComponentChildren }) {
  const user = useCell(session);
  const expired = useCell(sessionEnded);
  const secret = useCell(invitation);
  if (secret) return <Invitation key={secret} secret={secret} />;
  if (user === undefined) return <p class="connecting">{text.footer.connecting}</p>;
  if (user === null) return <SignIn />;
  return (
    <>
      {children}
      <Dialogs />
      <Review />
      {expired && <SignInAgain />}
    </>
  );
}
