// Finds a table's control again after a rerender, in which rows move and their elements are reused.
const CONTROLS = "a, input, button";

export interface ControlPosition {
  /** The id of the row, whichever element shows it. */
  row: string;
  cell: number;
  control: number;
}

const rowOf = (element: Element) => element.closest<HTMLElement>("tr[data-row]");
/** The id of the table row that contains an event's target. */
export const rowId = (target: EventTarget | null) => (target instanceof Element ? rowOf(target)?.dataset.row : undefined);

/** Returns a control's position in its table; `undefined` outside of a row. */
export function positionOf(element: Element): ControlPosition | undefined {
  const [row, cell] = [rowOf(element), element.closest("td")];
  if (!row || !cell) return undefined;
  return { row: row.dataset.row ?? "", cell: [...row.children].indexOf(cell), control: [...cell.querySelectorAll(CONTROLS)].indexOf(element) };
}

/** Finds the control that is now at a position; `undefined` if its row is not rendered. */
export function controlAt(table: Element, { row, cell, control }: ControlPosition): HTMLElement | undefined {
  const found = table.querySelector(`tr[data-row="${CSS.escape(row)}"]`)?.children[cell];
  return found?.querySelectorAll<HTMLElement>(CONTROLS)[control];
}
