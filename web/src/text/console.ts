// Texts of consoles and screens.
import type { State } from "../console/connection";

export const console = {
  title: { console: "Console", screen: "Screen" },
  states: { connecting: "Connecting…", open: "Connected", waiting: "Reconnecting…", disconnected: "Not connected" } as Record<State, string>,
  /** The hint for a console that is not attached, but still shows output. */
  reads: "You see what the guest writes.",
  again: "Connect",
  leave: "Ctrl ] leaves it",
  actions: { copy: "Copy", paste: "Paste", ctrlAltDel: "Ctrl Alt Del", scale: "Fit or full size", picture: "Save picture" } as Record<string, string>,
  unnamed: "The address names no VM.",
};
