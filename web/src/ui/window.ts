// Computes which rows of a long table are visible, so that only these are rendered.
import { useLayoutEffect, useState } from "preact/hooks";
import type { RefObject } from "preact";

const ROW_PX = 34;
/** The window moves by this many rows, so that small scrolls need no rerender. */
const STEP = 6;

/** Returns the first row to render, the one after the last, the most rows rendered, and the row height. */
export function useWindow(table: RefObject<HTMLElement | null>, rows: number): [first: number, end: number, most: number, rowPx: number] {
  const [first, setFirst] = useState(0);
  const [height, setHeight] = useState(900);
  const [rowPx, setRowPx] = useState(ROW_PX);
  useLayoutEffect(() => {
    const scroller = table.current?.closest("main");
    if (!scroller || !table.current) return;
    const measure = () => {
      const above = scroller.getBoundingClientRect().top - (table.current?.getBoundingClientRect().top ?? 0);
      // Rows of some tables have two lines on narrow screens.
      const own = table.current?.querySelector<HTMLElement>("tr[data-row]")?.offsetHeight || ROW_PX;
      setRowPx(own);
      setFirst(Math.max(0, Math.floor(above / own / STEP) * STEP - STEP));
      setHeight(scroller.clientHeight);
    };
    measure();
    scroller.addEventListener("scroll", measure, { passive: true });
    const size = new ResizeObserver(measure);
    size.observe(scroller);
    return () => {
      scroller.removeEventListener("scroll", measure);
      size.disconnect();
    };
  }, [rows > 0]);
  const start = Math.min(first, Math.max(0, rows - STEP));
  const most = Math.ceil(height / rowPx) + 3 * STEP;
  return [start, Math.min(rows, start + most), most, rowPx];
}
