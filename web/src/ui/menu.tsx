// A menu of actions at a point of the page. Items that are not possible stay in their place, with the reason.
import { text } from "../text/more";
import { Dialog, type Point, closeDialog } from "./dialog";

export interface MenuItem {
  label: string;
  danger?: boolean;
  /** Why the item is disabled. */
  reason?: string;
  act: () => void;
}

/** The point below an element's left edge. */
export function below(element: Element | null): Point {
  const { left = 0, bottom = 0 } = element?.getBoundingClientRect() ?? {};
  return { x: left, y: bottom + 2 };
}

/** Returns where to open a menu if the event asks for one: a right click or the key `.`. Shift keeps the browser's menu. */
export function menuPoint(event: MouseEvent | KeyboardEvent): Point | undefined {
  if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return undefined;
  if (event instanceof KeyboardEvent) return event.key === "." ? below(event.target as Element) : undefined;
  return event.shiftKey ? undefined : { x: event.clientX, y: event.clientY };
}

/** The button "⋯" that opens the menu of the named object. */
export const MenuButton = ({ name, open }: { name: string; open: (at: Point) => void }) => (
  <button type="button" class="dots" aria-haspopup="menu" aria-label={text.verbs.menuOf(name)} onClick={(event) => open(below(event.currentTarget))}>
    ⋯
  </button>
);

/** Moves the focus by arrow keys, Home, End and an item's first letter. */
function moveFocus(event: KeyboardEvent): void {
  const items = [...(event.currentTarget as Element).querySelectorAll("button")];
  const at = items.indexOf(event.target as HTMLButtonElement);
  const index = { ArrowDown: (at + 1) % items.length, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
  const byLetter = () => [...items.slice(at + 1), ...items].find(({ textContent }) => textContent?.[0]?.toLowerCase() === event.key);
  const next = index === undefined ? byLetter() : items.at(index);
  if (!next || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  next.focus();
}

export function Menu({ title, items, at }: { title: string; items: MenuItem[]; at: Point }) {
  const first = items.find(({ reason }) => !reason) ?? items[0];
  const choose = ({ reason, act }: MenuItem) => {
    if (reason) return;
    closeDialog();
    act();
  };
  return (
    <Dialog title={title} at={at} onClose={closeDialog}>
      <div role="menu" aria-label={title} onKeyDown={moveFocus}>
        {items.map((item) => (
          <button
            key={item.label}
            type="button"
            role="menuitem"
            class={item.danger ? "danger-text" : ""}
            tabIndex={item === first ? 0 : -1}
            autofocus={item === first}
            aria-disabled={Boolean(item.reason)}
            onClick={() => choose(item)}
          >
            {item.label}
            {item.reason && <small> {item.reason}</small>}
          </button>
        ))}
      </div>
    </Dialog>
  );
}
