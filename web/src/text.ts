// All of the dashboard's texts. User-chosen names are only ever inserted as text, never as HTML.
import { common } from "./text/common";
import { actions } from "./text/actions";
import { overview } from "./text/overview";
import { vmTexts } from "./text/vms";

export const text = { ...common, ...actions, ...overview, ...vmTexts };
