// Modal dialogs, one at a time. The focus stays inside, and returns to the opener afterwards.
import { type ComponentChildren, Fragment } from "preact";
import { useId, useLayoutEffect, useRef } from "preact/hooks";
import { Cell, useCell } from "../live/cell";
import { controlAt, positionOf } from "./control-position";

const shown = new Cell<ComponentChildren>(null);
let opened = 0;

/** Replaces the open dialog. The key keeps a dialog of the same component from inheriting its state. */
export const openDialog = (dialog: ComponentChildren) => shown.set(<Fragment key={++opened}>{dialog}</Fragment>);
export const closeDialog = () => shown.set(null);
/** Renders the dialog that `openDialog` has opened, if any. */
export const Dialogs = () => <>{useCell(shown)}</>;

/** A position in the viewport, px. */
export interface Point {
  x: number;
  y: number;
}

interface Props {
  title: string;
  large?: boolean;
  /** Whether it interrupts the user with a question. */
  alert?: boolean;
  /** Shows it as a small popup here, which a click outside dismisses. */
  at?: Point;
  /** Called on dismissal. Without it, the dialog cannot be dismissed. */
  onClose?: () => void;
  children: ComponentChildren;
}

const MARGIN_PX = 8;

/** Puts a popup at the point, or as near to it as fits into the viewport. */
function place(popup: HTMLElement, { x, y }: Point): void {
  popup.style.left = `${Math.max(MARGIN_PX, Math.min(x, innerWidth - popup.offsetWidth - MARGIN_PX))}px`;
  popup.style.top = `${Math.max(MARGIN_PX, Math.min(y, innerHeight - popup.offsetHeight - MARGIN_PX))}px`;
}

export function Dialog({ title, large, alert, at, onClose, children }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  const heading = useId();
  const unmounted = useRef(false);
  // A layout effect, so that the next key press already goes to the dialog.
  useLayoutEffect(() => {
    const opener = document.activeElement as HTMLElement | null;
    const table = opener?.closest("table");
    const position = opener && positionOf(opener);
    const own = dialog.current;
    own?.showModal();
    if (own && at) place(own, at);
    return () => {
      unmounted.current = true;
      // Close first: while the dialog is open, the rest of the page is inert and cannot take the focus.
      own?.close();
      const now = table && position ? controlAt(table, position) : opener;
      if (now?.isConnected) now.focus();
    };
  }, []);
  const cancel = (event: Event) => {
    // Dismissing a field's file picker must not close the dialog.
    if (event.target !== event.currentTarget) return;
    event.preventDefault();
    onClose?.();
  };
  // Browsers force a dialog to close when Esc is pressed repeatedly.
  const closed = () => !unmounted.current && (onClose ? onClose() : dialog.current?.showModal());
  // A popup has no padding, so only its backdrop has it as the target.
  const outside = (event: Event) => {
    if (!at || event.target !== event.currentTarget) return;
    event.preventDefault();
    onClose?.();
  };
  return (
    <dialog ref={dialog} role={alert ? "alertdialog" : undefined} class={at ? "popup" : large ? "large" : ""} aria-labelledby={heading} onCancel={cancel} onClose={closed} onClick={outside} onContextMenu={outside}>
      <h2 id={heading}>{title}</h2>
      {children}
    </dialog>
  );
}
