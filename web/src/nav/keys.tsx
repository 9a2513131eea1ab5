// Keys that work on every page.
import { withMore } from "../pages/lazy";
import { openDialog } from "../ui/dialog";
import { showExactTimes } from "../ui/time";
import { navEntries } from "./pages";
import { Palette } from "./palette";
import { navigate } from "./route";

/** How long `g` waits for the key of a page. */
const WAIT_MS = 1500;

/** Installs the global shortcuts. */
export function listenForKeys(): void {
  let prefixPressedAt = 0;
  addEventListener("keydown", (event) => {
    const noDialog = !document.querySelector("dialog[open]");
    if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === "k") {
      event.preventDefault();
      if (noDialog) openDialog(<Palette />);
      return;
    }
    // Ignore shortcuts on a page with a console: keys typed before it connects are meant for the guest too.
    const typing = (event.target as Element).matches?.("input:not([type=checkbox]), textarea, select") || document.querySelector("iframe.guest");
    if (!noDialog || typing || event.ctrlKey || event.metaKey || event.altKey) return;
    if (Date.now() - prefixPressedAt < WAIT_MS) {
      prefixPressedAt = 0;
      const navEntry = navEntries().flat().find(({ key }) => key === event.key);
      if (navEntry) navigate(navEntry.path);
      return;
    }
    if (event.key === "g") prefixPressedAt = Date.now();
    else if (event.key === "t") showExactTimes.set(!showExactTimes.get());
    else if (event.key === "?") withMore(({ Help }) => openDialog(<Help />));
    else if (event.key === "/") {
      event.preventDefault();
      document.querySelector<HTMLInputElement>("main input[type=search]")?.focus();
    } else if (event.key === "c") document.querySelector<HTMLElement>("main [data-key=c]")?.click();
  });
}
