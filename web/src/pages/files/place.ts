// A path in a backup, as the page's address, the API and the CLI name it.
import type { Backup } from "../../api/schema";
import type { Request } from "../../api/call";
import { urlPath } from "../../nav/route";
import { inProject, novacron } from "../../ui/command";

export interface Place {
  backup: Pick<Backup, "project" | "id" | "vm">;
  path: string;
  /** A device; empty for the guest's own tree. */
  filesystem: string;
}

const query = ({ path, filesystem }: Place) => `?path=${encodeURIComponent(path)}${filesystem && `&filesystem=${encodeURIComponent(filesystem)}`}`;

export const rootOf = (backup: Place["backup"], filesystem = ""): Place => ({ backup, path: "/", filesystem });
export const partsOf = ({ path }: Place) => path.split("/").filter(Boolean);
export const withParts = (place: Place, parts: string[]): Place => ({ ...place, path: `/${parts.join("/")}` });

export const pageOf = (place: Place) => urlPath`/backups/files/${place.backup.project}/${place.backup.id}` + query(place);

export const requestFor = (verb: "browse" | "readFile", place: Place): Request => ({ method: "GET", path: urlPath`/v1/projects/${place.backup.project}/backups/${place.backup.id}:${verb}` + query(place) });

export const commandFor = (verb: "ls" | "cp", { backup, path, filesystem }: Place, ...more: string[]) =>
  novacron(`backup ${verb}`, [`${backup.id}:${path}`, ...more], { project: inProject(backup.project), filesystem });

/** Replaces the characters with which a guest's text could hide or reorder a part of itself. */
export const printable = (text = "") => text.replace(/[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu, "\ufffd");
