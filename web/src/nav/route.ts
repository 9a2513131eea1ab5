// Routing: the URL's path selects the page, and its query holds the page's state.
import { Cell, useCell } from "../live/cell";

export interface Route {
  path: string;
  query: URLSearchParams;
}

const read = (): Route => ({ path: decodePath(location.pathname), query: new URLSearchParams(location.search) });
const decodePath = (path: string) => path.replace(/\/+$/, "") || "/";

export const route = new Cell<Route>(read());
const scrolled = new Map<string, number>();
const key = () => (history.state as { key?: string } | null)?.key ?? "";
const scroller = () => document.querySelector("main");

/** A template tag that builds a path and URL-encodes each value. */
export function urlPath(strings: TemplateStringsArray, ...names: (string | undefined)[]): string {
  return strings.reduce((path, part, index) => path + encodeURIComponent(names[index - 1] ?? "") + part);
}

/** Opens another page without reloading the document, and adds a history entry. */
export function navigate(address: string): void {
  scrolled.set(key(), scroller()?.scrollTop ?? 0);
  history.pushState({ key: String(Date.now()) }, "", address);
  const before = route.get().path;
  route.set(read());
  if (route.get().path !== before) restoreView(0);
}

/** Replaces the current page's path, after its object was renamed. */
export function replacePath(path: string): void {
  history.replaceState(history.state, "", path + location.search);
  route.set(read());
}

/** Restores the scroll position, and focuses the heading for screen readers. */
function restoreView(top: number): void {
  requestAnimationFrame(() =>
    requestAnimationFrame(() => {
      scroller()?.scrollTo(0, top);
      if (!document.querySelector("dialog[open]")) document.querySelector<HTMLElement>("main h1")?.focus({ preventScroll: true });
    }),
  );
}

/** Sets query parameters without adding a history entry. An empty value removes the parameter. */
export function setQuery(values: Record<string, string>): void {
  const query = new URLSearchParams(location.search);
  for (const [name, value] of Object.entries(values)) value ? query.set(name, value) : query.delete(name);
  const text = query.toString();
  history.replaceState(history.state, "", location.pathname + (text && `?${text}`));
  route.set(read());
}

/** Returns a parameter of the URL's query; empty if it is absent. */
export function useQuery(name: string): string {
  return useCell(route).query.get(name) ?? "";
}

/** Handles clicks on internal links and history navigation without reloading the document. */
export function followLinks(): void {
  document.addEventListener("click", (event) => {
    const anchor = (event.target as Element).closest?.("a");
    const other = event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey;
    if (!anchor || other || event.defaultPrevented || anchor.target || anchor.hasAttribute("download")) return;
    if (anchor.origin !== location.origin || anchor.getAttribute("href")?.startsWith("#")) return;
    event.preventDefault();
    navigate(anchor.pathname + anchor.search);
  });
  addEventListener("popstate", () => {
    route.set(read());
    restoreView(scrolled.get(key()) ?? 0);
  });
}
