// A serial console in a terminal. Only one client can be attached at a time; the others can still read the log.
import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import { type Guest, type GuestOptions, isEscapeKey } from "./guest";
import { Log } from "./log";

/** Interval at which the log is polled while the terminal is not attached. */
const POLL_INTERVAL_MS = 2000;
/** The minimum size. A guest does not know the terminal's size and assumes this one. */
const [COLUMNS, ROWS] = [80, 24];
const CHUNK_BYTES = 32 * 1024;

/** Creates the terminal in `target`. It shows the console's log until a socket is attached. */
export function open({ target, vm, signal, leave }: GuestOptions): Guest {
  const style = getComputedStyle(target);
  const terminal = new Terminal({
    cursorBlink: true,
    fontFamily: style.getPropertyValue("--mono"),
    fontSize: 13,
    screenReaderMode: true,
    scrollback: 10_000,
    theme: { background: style.getPropertyValue("--terminal"), foreground: style.getPropertyValue("--terminal-ink") },
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(target);
  const log = new Log(vm, signal);
  // The log has bare newlines, but a terminal also needs a carriage return.
  const show = (text: string) => new Promise<void>((drawn) => terminal.write(text.replace(/\r?\n/g, "\r\n"), drawn));
  /** The socket for input. Unset while the log is replayed, so that the terminal does not reply to old queries in it. */
  let inputSocket: WebSocket | undefined;

  const send = (typed: Uint8Array<ArrayBuffer>) => {
    for (let from = 0; from < typed.length; from += CHUNK_BYTES) inputSocket?.send(typed.subarray(from, from + CHUNK_BYTES));
  };
  terminal.onData((typed) => send(new TextEncoder().encode(typed)));
  terminal.onBinary((typed) => send(Uint8Array.from(typed, (letter) => letter.charCodeAt(0))));
  terminal.attachCustomKeyEventHandler((event) => {
    if (event.type !== "keydown" || !event.ctrlKey) return true;
    if (isEscapeKey(event)) leave();
    else if (event.shiftKey && event.code === "KeyC") void copy();
    else return true;
    event.preventDefault();
    return false;
  });
  const copy = () => navigator.clipboard.writeText(terminal.getSelection());

  const resize = () => {
    const { cols = 0, rows = 0 } = fit.proposeDimensions() ?? {};
    terminal.resize(Math.max(COLUMNS, cols || 0), Math.max(ROWS, rows || 0));
  };
  new ResizeObserver(resize).observe(target);

  const follow = async () => {
    while (!signal.aborted) {
      if (!inputSocket && !document.hidden) await log.read(show).catch(() => undefined);
      await new Promise((wake) => setTimeout(wake, POLL_INTERVAL_MS));
    }
  };
  void follow();

  return {
    attach(socket) {
      const decoder = new TextDecoder();
      let [written, early, attached] = ["", "", false];
      let ready: () => void;
      const typeable = new Promise<void>((done) => (ready = done));
      const begin = () => {
        // Output that arrived while the log was read may already be in the log.
        if (!written.includes(early)) terminal.write(early);
        if (socket.readyState === WebSocket.OPEN) inputSocket = socket;
        ready();
      };
      socket.addEventListener("message", ({ data }: MessageEvent<ArrayBuffer>) => {
        if (inputSocket === socket) return terminal.write(new Uint8Array(data));
        early += decoder.decode(data, { stream: true });
        if (attached) return;
        // The first message is empty. Show the log first, which has all output so far.
        attached = true;
        void log.read((text) => ((written += text), show(text))).then(begin, begin);
      });
      socket.addEventListener("close", () => {
        if (inputSocket !== socket) return;
        // Skip the part of the log that was already shown live.
        void log.read(() => undefined).catch(() => undefined);
        inputSocket = undefined;
      });
      return typeable;
    },
    focus: () => terminal.focus(),
    actions: {
      copy,
      paste: async () => {
        terminal.paste(await navigator.clipboard.readText());
        terminal.focus();
      },
    },
  };
}
