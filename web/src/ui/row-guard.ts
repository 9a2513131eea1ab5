// Blocks a click on a row that has just moved under the pointer.
import { useLayoutEffect, useRef } from "preact/hooks";
import { rowId } from "./spot";

/** A user cannot notice a row and click it faster than this. */
const NOTICED_MS = 250;

interface Place {
  id: string;
  /** When this row replaced another one here, by `performance.now()`. */
  since: number;
}

/** Takes the visible rows' ids and a key for scroll position, order and filter. Moves that the user caused block no clicks. */
export function useRowGuard(ids: string[], view: string) {
  const places = useRef<Place[]>([]);
  const before = useRef(view);
  const pressed = useRef<string>(undefined);
  useLayoutEffect(() => {
    const moved = before.current === view ? performance.now() : -Infinity;
    places.current = ids.map((id, index) => {
      const place = places.current[index];
      return place?.id === id ? place : { id, since: place ? moved : -Infinity };
    });
    before.current = view;
  });
  return {
    onPointerDownCapture: ({ target }: PointerEvent) => void (pressed.current = rowId(target)),
    onClickCapture: (event: MouseEvent) => {
      const id = rowId(event.target);
      const place = places.current.find((place) => place.id === id);
      // The keyboard acts on the focused element, and the focus follows its row.
      const byKey = event.detail === 0;
      if (byKey || !place || (pressed.current === id && performance.now() - place.since > NOTICED_MS)) return;
      event.preventDefault();
      event.stopPropagation();
    },
  };
}
