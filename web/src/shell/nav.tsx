// The navigation, with the number of problems and the signed-in user.
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { session, signOut } from "../api/session";
import { useCell } from "../live/cell";
import { cluster } from "../live/freshness";
import { Palette } from "../nav/palette";
import { navEntries } from "../nav/pages";
import { route } from "../nav/route";
import { text } from "../text";
import { useMore } from "../pages/lazy";
import { useProblems } from "../pages/overview/use-problems";
import { openDialog } from "../ui/dialog";
import { problemCount } from "../ui/heading";

export function Nav() {
  const { path } = useCell(route);
  const [open, setOpen] = useState(false);
  const ViewLinks = useMore()?.ViewLinks;
  const here = (navEntry: string) => (navEntry === "/" ? path === "/" : path === navEntry || path.startsWith(`${navEntry}/`));
  return (
    <nav class={open ? "open" : ""} aria-label={text.nav.label}>
      <NavHeader open={open} setOpen={setOpen}>
        <ClusterName />
      </NavHeader>
      <div class="spots" onClick={() => setOpen(false)}>
        <button type="button" class="find" onClick={() => openDialog(<Palette />)}>
          {text.nav.find}
          <kbd>Ctrl K</kbd>
        </button>
        {navEntries().map((group) => (
          <ul key={group[0]?.id}>
            {group.map((navEntry) => (
              <li key={navEntry.id}>
                <a href={navEntry.path} aria-current={here(navEntry.path) || path === navEntry.also ? "page" : undefined}>
                  {text.pages[navEntry.id]}
                  {navEntry.id === "overview" && <ProblemBadge />}
                </a>
                {navEntry.id === "vms" && ViewLinks && <ViewLinks />}
              </li>
            ))}
          </ul>
        ))}
        <CurrentUser />
      </div>
    </nav>
  );
}

/** The logo with a name, and the button that opens the navigation on a narrow screen. */
export const NavHeader = ({ open, setOpen, children }: { open: boolean; setOpen: (open: boolean) => void; children: ComponentChildren }) => (
  <header>
    <a class="brand" href="/">
      <img src="/icon.svg" alt="" width="22" height="22" />
      {children}
    </a>
    <button type="button" class="quiet menu" aria-expanded={open} onClick={() => setOpen(!open)}>
      {text.nav.menu}
    </button>
  </header>
);

const ClusterName = () => <span>{useCell(cluster)?.name ?? "NovaCron"}</span>;

/** A badge with the number of problems on the overview. */
function ProblemBadge() {
  const count = useProblems().problems.length;
  useEffect(() => problemCount.set(count), [count]);
  return count ? (
    <span class="badge" title={text.overview.problemCount(count)}>
      {count}
    </span>
  ) : null;
}

function CurrentUser() {
  const user = useCell(session);
  return (
    <div class="who">
      <span title={user?.project ? text.nav.scope(user.project) : undefined}>
        {user?.credential}
        <small>{[user?.only ? text.nav.only(user.only) : user?.role, user?.project].filter(Boolean).join(" · ")}</small>
      </span>
      <button type="button" class="quiet small" onClick={signOut}>
        {text.nav.signOut}
      </button>
    </div>
  );
}
