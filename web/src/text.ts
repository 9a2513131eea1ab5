// All of the dashboard's texts. User-chosen names are only ever inserted as text, never as HTML.
import { common } from "./text/common";
import { deeds } from "./text/deeds";
import { disks } from "./text/disks";
import { overview } from "./text/overview";
import { things } from "./text/things";

export const text = { ...common, ...deeds, ...disks, ...overview, ...things };
