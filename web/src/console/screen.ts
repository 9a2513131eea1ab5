// A guest's screen, keyboard and mouse, by VNC.
import RFB from "@novnc/novnc";
import { type Guest, type GuestOptions, isEscapeKey } from "./guest";

const CONTROL = 0xffe3;

/** Shows the screen in `target` once a socket is attached. */
export function open({ target, signal, leave }: GuestOptions): Guest {
  let screen: RFB | undefined;
  let fits = true;
  // Runs in the capture phase, before noVNC gets the key.
  const onKeyDown = (event: KeyboardEvent) => {
    if (!isEscapeKey(event)) return;
    event.preventDefault();
    event.stopPropagation();
    // Release Ctrl, because the guest has seen it pressed.
    screen?.sendKey(CONTROL, "ControlLeft", false);
    screen?.blur();
    leave();
  };
  target.addEventListener("keydown", onKeyDown, { capture: true, signal });
  return {
    async attach(socket) {
      target.replaceChildren();
      const next = new RFB(target, socket, { shared: true });
      next.scaleViewport = fits;
      next.background = "transparent";
      screen = next;
    },
    focus: () => screen?.focus(),
    actions: {
      ctrlAltDel: () => {
        screen?.sendCtrlAltDel();
        screen?.focus();
      },
      scale: () => {
        fits = !fits;
        if (screen) screen.scaleViewport = fits;
      },
      picture: () => screen?.toBlob((picture) => picture && save(picture)),
    },
  };
}

function save(picture: Blob): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(picture);
  link.download = `${document.title.split(" ")[0]}.png`;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 10_000);
}
