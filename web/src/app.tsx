// The layout of all pages: navigation, the current page and the footer.
import { useEffect } from "preact/hooks";
import { useCell } from "./live/cell";
import { session } from "./api/session";
import { start } from "./live/cluster";
import { trust } from "./live/known";
import { SPOTS, find } from "./nav/pages";
import { place } from "./nav/route";
import { PAGES } from "./pages/all";
import { Door } from "./shell/door";
import { Foot } from "./shell/foot";
import { Nav } from "./shell/nav";
import { text } from "./text";
import { Heading } from "./ui/heading";

export const App = () => (
  <Door>
    <Signed />
  </Door>
);

function Signed() {
  useEffect(start, []);
  return (
    <div class={`frame ${["frozen", "silent", "deaf"].includes(useCell(trust)) ? "stale" : ""}`}>
      <a class="skip" href="#page">
        {text.nav.skip}
      </a>
      <Nav />
      <main id="page" tabIndex={-1}>
        <Current />
      </main>
      <Foot />
    </div>
  );
}

function Current() {
  const { path } = useCell(place);
  const found = find(PAGES, path);
  const project = session.get()?.project;
  const spot = SPOTS.flat().find(({ path: at, whole }) => whole && (path === at || path.startsWith(`${at}/`)));
  if (project && spot) return <Heading title={text.pages[spot.id] ?? ""}>{text.nav.scope(project)}</Heading>;
  if (!found) return <Heading title={text.missing.title}>{text.missing.what(path)}</Heading>;
  const Page = found.page.page;
  // The key resets the page's state when it shows another object.
  return <Page key={`${found.page.path} ${found.names.join(" ")}`} names={found.names} />;
}
