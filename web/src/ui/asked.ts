// Fetches data for a page, and again when an event concerns it or the last attempt failed.
import { useEffect, useState } from "preact/hooks";
import { Refusal, get } from "../api/call";
import { Cell } from "../live/cell";
import { changesOf } from "../live/cluster";

interface When {
  /** Kinds of objects whose changes trigger a refetch. */
  kinds?: string[];
  /** Shortest interval between refetches, ms. */
  calm?: number;
  /** Polling interval while the tab is visible, ms. For data without events. */
  every?: number;
  /** Whether the caller shows an error itself when there is no value. */
  tells?: boolean;
}

export interface Answer<T> {
  value?: T;
  error?: unknown;
  again: () => void;
}

/** Debounce: a burst of changes causes one refetch, and by default there is at most one a second. */
const SOON_MS = 150;
const CALM_MS = 1000;
const FAILED_MS = 5000;

interface Failure {
  /** When the displayed value was fetched; absent if there is none. */
  at?: number;
  error: unknown;
}

/** The open page's failed requests, by path. The heading shows a warning for them. */
export const failures = new Cell<ReadonlyMap<string, Failure>>(new Map());

function note(path: string, failure?: Failure): void {
  const known = failures.get();
  if (!failure && !known.has(path)) return;
  const next = new Map(known);
  failure ? next.set(path, failure) : next.delete(path);
  failures.set(next);
}

/** Whether an error is permanent. The previous value is then dropped, for example after the object was deleted. */
const isFinal = (error: unknown) => error instanceof Refusal && error.status >= 400 && error.status < 500 && error.status !== 429;

interface State<T> {
  path?: string;
  value?: T;
  at?: number;
  error?: unknown;
}

export function useAsked<T>(path: string | undefined, { kinds = [], calm = CALM_MS, every = 0, tells = false }: When = {}): Answer<T> {
  const [state, setState] = useState<State<T>>({});
  const [turn, setTurn] = useState(0);
  const again = () => setTurn((before) => before + 1);

  useEffect(() => {
    if (!path) return;
    const end = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    get<T>(path, end.signal).then(
      (value) => setState({ path, value, at: Date.now() }),
      (error: unknown) => {
        if (end.signal.aborted) return;
        setState((before) => (before.path === path && !isFinal(error) ? { ...before, error } : { path, error }));
        if (!isFinal(error)) timer = setTimeout(again, FAILED_MS);
      },
    );
    return () => {
      end.abort();
      clearTimeout(timer);
    };
  }, [path, turn]);

  const { error, at } = state.path === path ? state : {};
  useEffect(() => {
    // Pages deliberately omit data that the credential may not see.
    const denied = error instanceof Refusal && error.status === 403;
    if (!path || error === undefined || denied || (tells && at === undefined)) return;
    note(path, { at, error });
    return () => note(path);
  }, [path, error, at]);

  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let last = 0;
    const soon = () => {
      timer ??= setTimeout(() => {
        timer = undefined;
        last = Date.now();
        again();
      }, Math.max(SOON_MS, last + calm - Date.now()));
    };
    const ends = kinds.map((kind) => changesOf(kind).listen(soon));
    const clock = every ? setInterval(() => document.hidden || again(), every) : undefined;
    return () => {
      ends.forEach((end) => end());
      clearTimeout(timer);
      clearInterval(clock);
    };
  }, [path, every]);

  return state.path === path ? { ...state, again } : { again };
}
