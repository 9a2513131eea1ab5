// The interface shared by the terminal and the screen.
export interface GuestOptions {
  /** The element in which the guest is shown. */
  target: HTMLElement;
  /** The VM's path in the API. */
  vm: string;
  /** Aborts all connections and listeners. */
  signal: AbortSignal;
  /** Moves the focus out of the guest, which otherwise captures every key. */
  leave: () => void;
}

export interface Guest {
  /** Shows the socket's output and sends the user's input until it closes. Resolves when the user can type. */
  attach(socket: WebSocket): Promise<void>;
  focus(): void;
  /** Toolbar actions, by their key in `text`. */
  actions: Record<string, () => unknown>;
}

/** Whether a key press is Ctrl ], which leaves the guest as in `novacron vm console`. */
export const isEscapeKey = (event: KeyboardEvent) => event.ctrlKey && event.key === "]";
