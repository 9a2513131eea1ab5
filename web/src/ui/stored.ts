// A user's preferences in this browser. They outlive the session, so they must not be secret.
import { session } from "../api/session";
import { Cell } from "../live/cell";

const cells = new Map<string, Cell<unknown>>();

function read<T>(key: string, initial: T): T {
  try {
    return (JSON.parse(localStorage.getItem(key) ?? "null") as T | null) ?? initial;
  } catch {
    return initial;
  }
}

/** Returns the signed-in user's preference of this name. Setting the cell stores it. */
export function stored<T>(name: string, initial: T): Cell<T> {
  const { issuer = "", project = "", credential = "" } = session.get() ?? {};
  // Several users may share a browser, and one must not get another's SSH keys.
  const key = JSON.stringify(["novacron", issuer, project, credential, name]);
  const known = cells.get(key);
  if (known) return known as Cell<T>;
  const cell = new Cell(read(key, initial));
  cell.listen(() => localStorage.setItem(key, JSON.stringify(cell.get())));
  addEventListener("storage", (event) => event.key === key && cell.set(read(key, initial)));
  cells.set(key, cell);
  return cell;
}
