// The navigation, with the number of problems and the signed-in user.
import { useEffect, useState } from "preact/hooks";
import { session, signOut } from "../api/session";
import { useCell } from "../live/cell";
import { cluster } from "../live/known";
import { Palette } from "../nav/palette";
import { spots } from "../nav/pages";
import { place } from "../nav/route";
import { text } from "../text";
import { useFound } from "../pages/overview/found";
import { openDialog } from "../ui/dialog";
import { wanting } from "../ui/heading";

export function Nav() {
  const { path } = useCell(place);
  const [open, setOpen] = useState(false);
  const here = (spot: string) => (spot === "/" ? path === "/" : path === spot || path.startsWith(`${spot}/`));
  return (
    <nav class={open ? "open" : ""} aria-label={text.nav.label}>
      <header>
        <a class="brand" href="/">
          <img src="/icon.svg" alt="" width="22" height="22" />
          <ClusterName />
        </a>
        <button type="button" class="quiet menu" aria-expanded={open} onClick={() => setOpen(!open)}>
          {text.nav.menu}
        </button>
      </header>
      <div class="spots" onClick={() => setOpen(false)}>
        <button type="button" class="find" onClick={() => openDialog(<Palette />)}>
          {text.nav.find}
          <kbd>Ctrl K</kbd>
        </button>
        {spots().map((group) => (
          <ul key={group[0]?.id}>
            {group.map((spot) => (
              <li key={spot.id}>
                <a href={spot.path} aria-current={here(spot.path) ? "page" : undefined}>
                  {text.pages[spot.id]}
                  {spot.id === "overview" && <Wanting />}
                </a>
              </li>
            ))}
          </ul>
        ))}
        <Who />
      </div>
    </nav>
  );
}

const ClusterName = () => <span>{useCell(cluster)?.name ?? "NovaCron"}</span>;

/** A badge with the number of problems on the overview. */
function Wanting() {
  const count = useFound().problems.length;
  useEffect(() => wanting.set(count), [count]);
  return count ? (
    <span class="badge" title={text.overview.wrong(count)}>
      {count}
    </span>
  ) : null;
}

function Who() {
  const who = useCell(session);
  return (
    <div class="who">
      <span title={who?.project ? text.nav.scope(who.project) : undefined}>
        {who?.credential}
        <small>{who?.project ? `${who.role} · ${who.project}` : who?.role}</small>
      </span>
      <button type="button" class="quiet small" onClick={signOut}>
        {text.nav.signOut}
      </button>
    </div>
  );
}
