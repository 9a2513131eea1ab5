// Blocks a click on a row that has just moved under the pointer.
import { useLayoutEffect, useRef } from "preact/hooks";
import { rowId } from "./control-position";

/** A user cannot notice a row and click it faster than this. */
const REACTION_MS = 250;

interface Slot {
  id: string;
  /** When this row replaced another one here, by `performance.now()`. */
  since: number;
}

/**
 * Returns the event handlers for a table's body. `ids` are the visible rows; `view` is a key for scroll position, order
 * and filter. Moves that the user caused, by changing `view`, block no clicks.
 */
export function useRowGuard(ids: string[], view: string) {
  const slots = useRef<Slot[]>([]);
  const before = useRef(view);
  const pressed = useRef<string>(undefined);
  useLayoutEffect(() => {
    const moved = before.current === view ? performance.now() : -Infinity;
    slots.current = ids.map((id, index) => {
      const slot = slots.current[index];
      return slot?.id === id ? slot : { id, since: slot ? moved : -Infinity };
    });
    before.current = view;
  });
  return {
    onPointerDownCapture: ({ target }: PointerEvent) => void (pressed.current = rowId(target)),
    onClickCapture: (event: MouseEvent) => {
      const id = rowId(event.target);
      const slot = slots.current.find((slot) => slot.id === id);
      // The keyboard acts on the focused element, and the focus follows its row.
      const byKey = event.detail === 0;
      if (byKey || !slot || (pressed.current === id && performance.now() - slot.since > REACTION_MS)) return;
      event.preventDefault();
      event.stopPropagation();
    },
  };
}
