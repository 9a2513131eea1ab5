// Matches paths to pages, and lists the navigation's entries.
import type { ComponentType } from "preact";
import { hasGrant, seesCluster } from "../api/session";

export interface PageProps {
  /** The values of the path's `*` segments, in order. */
  names: string[];
}

export interface Page {
  /** A path pattern in which each `*` matches one segment. */
  path: string;
  page: ComponentType<PageProps>;
}

/** A navigation entry. Its label is in `text.pages`, and `g` followed by its key opens it. */
export interface NavEntry {
  id: string;
  path: string;
  key?: string;
  /** The path of a tab that is not below `path`. */
  also?: string;
  /** Whether only credentials for the whole cluster may see it. */
  clusterWide?: boolean;
}

export const NAV_ENTRIES: NavEntry[][] = [
  [
    { id: "overview", path: "/", key: "o" },
    { id: "vms", path: "/vms", key: "v" },
    { id: "groups", path: "/groups", key: "u" },
    { id: "hosts", path: "/hosts", key: "h", clusterWide: true },
  ],
  [
    { id: "operations", path: "/operations", key: "p" },
    { id: "alerts", path: "/alerts", key: "a" },
    { id: "events", path: "/events", key: "e" },
  ],
  [
    { id: "cost", path: "/cost", key: "m" },
    { id: "capacity", path: "/capacity", key: "f", clusterWide: true },
    { id: "backups", path: "/backups", key: "b" },
    { id: "recovery", path: "/recovery", key: "y" },
  ],
  [
    { id: "networks", path: "/networks", key: "n" },
    { id: "images", path: "/images", key: "i" },
    { id: "storage", path: "/volumes", also: "/pools", key: "d" },
    { id: "providers", path: "/providers", key: "r", clusterWide: true },
  ],
  [
    { id: "projects", path: "/projects", key: "j" },
    { id: "access", path: "/access", also: "/audit", key: "c" },
    { id: "settings", path: "/settings", also: "/policies", key: "s", clusterWide: true },
  ],
];

/** The pages whose calls are open to the holder of a grant. */
const GRANTED = /^\/(|vms(\/usage|\/[^/]+\/[^/]+(\/(?!placement)[^/]+)?)?|operations(\/[^/]+)?|alerts|events|backups(\/restores)?|access)(\?|$)/;

/** Whether the user's grant, if there is one, allows the page at this address. */
export const isGranted = (address: string) => !hasGrant() || GRANTED.test(address);

const isOffered = ({ path, clusterWide }: NavEntry) => isGranted(path) && (!clusterWide || seesCluster());

/** The navigation entries that the credential may see. */
export const navEntries = () => NAV_ENTRIES.map((group) => group.filter(isOffered)).filter((group) => group.length);

/** Finds the page for a path, and the values of its `*` segments. */
export function find(pages: Page[], path: string): { page: Page; names: string[] } | undefined {
  const parts = path.split("/");
  for (const page of pages) {
    const pattern = page.path.split("/");
    if (pattern.length !== parts.length || !pattern.every((part, index) => part === "*" || part === parts[index])) continue;
    return { page, names: parts.filter((_, index) => pattern[index] === "*").map(decodeURIComponent) };
  }
  return undefined;
}
