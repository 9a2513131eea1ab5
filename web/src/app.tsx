// The layout of all pages: navigation, the current page and the footer.
import { useEffect } from "preact/hooks";
import { useCell } from "./live/cell";
import { session } from "./api/session";
import { start, vms } from "./live/cluster";
import { freshness } from "./live/freshness";
import { NAV_ENTRIES, find, isGranted } from "./nav/pages";
import { route } from "./nav/route";
import { PAGES } from "./pages/all";
import { loadMore } from "./pages/lazy";
import { SignInGate } from "./shell/sign-in-gate";
import { Footer } from "./shell/footer";
import { Nav } from "./shell/nav";
import { text } from "./text";
import { Heading } from "./ui/heading";

export const App = () => (
  <SignInGate>
    <Layout />
  </SignInGate>
);

function Layout() {
  useEffect(start, []);
  // Load the other pages once the first has its data, so that they also open when no node responds later.
  useEffect(() => vms.listen(() => vms.complete && void loadMore()), []);
  return (
    <div class={`frame ${["frozen", "silent", "stalled"].includes(useCell(freshness)) ? "stale" : ""}`}>
      <a class="skip" href="#page">
        {text.nav.skip}
      </a>
      <Nav />
      <main id="page" tabIndex={-1}>
        <CurrentPage />
      </main>
      <Footer />
    </div>
  );
}

function CurrentPage() {
  const { path } = useCell(route);
  const found = find(PAGES, path);
  const project = session.get()?.project;
  const navEntry = NAV_ENTRIES.flat().find(({ path: at, clusterWide }) => clusterWide && (path === at || path.startsWith(`${at}/`)));
  if (project && navEntry) return <Heading title={text.pages[navEntry.id] ?? ""}>{text.nav.scope(project)}</Heading>;
  if (found && !isGranted(path)) return <Heading title={text.nav.closed}>{text.nav.granted}</Heading>;
  if (!found) return <Heading title={text.missing.title}>{text.missing.what(path)}</Heading>;
  const Page = found.page.page;
  // The key resets the page's state when it shows another object.
  return <Page key={`${found.page.path} ${found.names.join(" ")}`} names={found.names} />;
}
