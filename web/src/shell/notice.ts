// A short-lived message in the footer about the last action. Screen readers announce it.
import { Cell } from "../live/cell";
import { text } from "../text";

const SHOWN_MS = 12_000;

export interface Notice {
  what: string;
  /** The id of the action's operation. */
  operation?: string;
}

export const notice = new Cell<Notice | undefined>(undefined);
let timer: ReturnType<typeof setTimeout> | undefined;

/** Shows a notice. An empty message means that no node responded. */
export function showNotice(what: string, operation?: string): void {
  notice.set({ what: what || text.footer.noResponse, operation });
  clearTimeout(timer);
  timer = setTimeout(() => notice.set(undefined), SHOWN_MS);
}
