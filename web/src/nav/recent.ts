// The objects that the user opened last in this browser.
import { stored } from "../ui/stored";
import { route } from "./route";

const RECENT_MAX = 8;
/** Matches the path of an object's page, without its tab. */
const OBJECT = /^\/(vms\/[^/]+|hosts|projects|providers)\/[^/]+/;

/** Paths, newest first. */
export const recentPaths = () => stored<string[]>("recent", []);

/** Records each object whose page is opened from now on, and the current one. */
export function recordVisits(): void {
  const record = () => {
    const path = OBJECT.exec(route.get().path)?.[0];
    const recent = recentPaths();
    if (path && path !== recent.get()[0]) recent.set([path, ...recent.get().filter((other) => other !== path)].slice(0, RECENT_MAX));
  };
  route.listen(record);
  record();
}
