// Modal dialogs, one at a time. The focus stays inside, and returns to the opener afterwards.
import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef } from "preact/hooks";
import { Cell, useCell } from "../live/cell";
import { controlAt, positionOf } from "./control-position";

const shown = new Cell<ComponentChildren>(null);

export const openDialog = (dialog: ComponentChildren) => shown.set(dialog);
export const closeDialog = () => shown.set(null);
/** Renders the dialog that `openDialog` has opened, if any. */
export const Dialogs = () => <>{useCell(shown)}</>;

interface Props {
  title: string;
  large?: boolean;
  /** Called on dismissal. Without it, the dialog cannot be dismissed. */
  onClose?: () => void;
  children: ComponentChildren;
}

export function Dialog({ title, large, onClose, children }: Props) {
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
  return (
    <dialog ref={dialog} class={large ? "large" : ""} aria-labelledby={heading} onCancel={cancel} onClose={closed}>
      <h2 id={heading}>{title}</h2>
      {children}
    </dialog>
  );
}
