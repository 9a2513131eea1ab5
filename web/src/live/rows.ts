// A table of objects by id, kept up to date by events.
import { Source, useSources } from "./cell";

/** Shortest interval between notifications, because each one re-sorts tables with thousands of rows. */
const MIN_INTERVAL_MS = 250;

interface Row {
  etag?: string;
}

/** Whether one revision is older than another. Revisions are strings, because they are too large for numbers. */
export function older(a = "0", b = "0"): boolean {
  return a.length === b.length ? a < b : a.length < b.length;
}

export class Rows<T extends Row> extends Source {
  private byId = new Map<string, T>();
  private listed: T[] | undefined;
  /** Whether the first listing has finished, so that an empty table means that there are no objects. */
  complete = false;
  /** Whether the cluster has more rows than are kept here. */
  truncated = false;

  private timer: ReturnType<typeof setTimeout> | undefined;
  private notifiedAt = 0;

  constructor(private id: (row: T) => string) {
    super();
  }

  get(id: string): T | undefined {
    return this.byId.get(id);
  }

  get size(): number {
    return this.byId.size;
  }

  /** Returns the same array until something changes, so that sorted views can be memoised. */
  list(): T[] {
    return (this.listed ??= [...this.byId.values()]);
  }

  /** Stores rows. Events and lists may overlap, so the newer version wins. */
  put(rows: T[]): void {
    for (const row of rows) {
      const id = this.id(row);
      if (!older(row.etag, this.byId.get(id)?.etag)) this.byId.set(id, row);
    }
    this.changed();
  }

  remove(id: string): void {
    if (this.byId.delete(id)) this.changed();
  }

  retain(test: (row: T) => boolean): void {
    for (const [id, row] of this.byId) if (!test(row)) this.byId.delete(id);
    this.changed();
  }

  finish(truncated: boolean): void {
    this.complete = true;
    this.truncated = truncated;
    this.changed();
  }

  private changed(): void {
    this.listed = undefined;
    this.timer ??= setTimeout(() => {
      this.timer = undefined;
      this.notifiedAt = Date.now();
      this.notify();
    }, Math.max(0, this.notifiedAt + MIN_INTERVAL_MS - Date.now()));
  }
}

/** Returns all rows, and rerenders the component when they change. */
export function useRows<T extends Row>(rows: Rows<T>): T[] {
  useSources(rows);
  return rows.list();
}
