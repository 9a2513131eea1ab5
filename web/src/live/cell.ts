// Observable values. Components that use one are rerendered when it changes.
import { useEffect, useState } from "preact/hooks";

type Listener = () => void;

/** The base class of everything that notifies listeners of changes. */
export class Source {
  private listeners = new Set<Listener>();

  listen(listener: Listener): () => void {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  }

  protected notify(): void {
    for (const listener of [...this.listeners]) listener();
  }
}

/** One observable value. */
export class Cell<T> extends Source {
  constructor(private value: T) {
    super();
  }

  get(): T {
    return this.value;
  }

  set(value: T): void {
    if (Object.is(value, this.value)) return;
    this.value = value;
    this.notify();
  }
}

/** Rerenders the component whenever one of the sources changes. */
export function useSources(...sources: Source[]): void {
  const [, redraw] = useState({});
  useEffect(() => {
    const unsubscribers = sources.map((source) => source.listen(() => redraw({})));
    // Catch changes between rendering and subscribing.
    redraw({});
    return () => unsubscribers.forEach((end) => end());
  }, sources);
}

/** Returns the cell's value, and rerenders the component when it changes. */
export function useCell<T>(cell: Cell<T>): T {
  useSources(cell);
  return cell.get();
}
