// Keys that work on every page.
import { openDialog } from "../ui/dialog";
import { exactly } from "../ui/time";
import { spots } from "./pages";
import { go } from "./route";

/** How long `g` waits for the key of a page. */
const WAIT_MS = 1500;

export function listenForKeys(palette: () => preact.VNode, help: () => preact.VNode): void {
  let going = 0;
  addEventListener("keydown", (event) => {
    const free = !document.querySelector("dialog[open]");
    if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === "k") {
      event.preventDefault();
      if (free) openDialog(palette());
      return;
    }
    // Ignore shortcuts on a page with a console: keys typed before it connects are meant for the guest too.
    const typing = (event.target as Element).matches?.("input:not([type=checkbox]), textarea, select") || document.querySelector("iframe.guest");
    if (!free || typing || event.ctrlKey || event.metaKey || event.altKey) return;
    if (Date.now() - going < WAIT_MS) {
      going = 0;
      const spot = spots().flat().find(({ key }) => key === event.key);
      if (spot) go(spot.path);
      return;
    }
    if (event.key === "g") going = Date.now();
    else if (event.key === "t") exactly.set(!exactly.get());
    else if (event.key === "?") openDialog(help());
    else if (event.key === "/") {
      event.preventDefault();
      document.querySelector<HTMLInputElement>("main input[type=search]")?.focus();
    } else if (event.key === "c") document.querySelector<HTMLElement>("main [data-key=c]")?.click();
  });
}
