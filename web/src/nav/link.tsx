// A link to a page, or only its text if the user's grant does not allow that page.
import type { ComponentChildren } from "preact";
import { isGranted } from "./pages";

export const PageLink = ({ to, children }: { to: string; children: ComponentChildren }) => (isGranted(to) ? <a href={to}>{children}</a> : <>{children}</>);
