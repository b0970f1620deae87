/**
 * Hooks that keep reading from the API. They pause in hidden tabs, because a browser has only six
 * connections to a server for all its tabs together.
 */
import { useEffect, useState } from "preact/hooks";

import { type Lines, messageOf, type Source } from "./requests.js";

const RECONNECT_MS = 1_000;

export interface Polled<T> {
  readonly value: T | undefined;
  readonly error: string | undefined;
}

/** @param version a value whose change causes a new read at once */
export function usePolled<T>(
  { read, url }: Source<T>,
  periodMs: number,
  version: number | string = 0,
): Polled<T> {
  const [value, setValue] = useState<T>();
  const error = useRepeated(`${url} ${version}`, periodMs, async (signal, succeeded) => {
    setValue(await read(signal));
    succeeded();
  });
  return { value, error };
}

/**
 * @param open is called for each new connection, which begins from the start, and returns the
 * reader of its lines
 * @param version a value whose change causes a new connection
 * @returns why there is no connection
 */
export function useStream<T>(
  { read, url }: Source<Lines<T>>,
  open: () => (lines: readonly T[]) => void,
  version = 0,
): string | undefined {
  return useRepeated(`${url} ${version}`, RECONNECT_MS, async (signal, succeeded) => {
    const stream = await read(signal);
    const onLines = open();
    succeeded();
    for await (const lines of stream) onLines(lines);
  });
}

function useRepeated(
  key: string,
  pauseMs: number,
  attempt: (signal: AbortSignal, succeeded: () => void) => Promise<void>,
): string | undefined {
  const [error, setError] = useState<string>();
  const isVisible = useVisibility();
  useEffect(() => {
    const ended = new AbortController();
    const repeat = async (): Promise<void> => {
      while (!ended.signal.aborted) {
        await attempt(ended.signal, () => setError(undefined)).catch((cause: unknown) => {
          if (!ended.signal.aborted) setError(messageOf(cause));
        });
        await new Promise((resolve) => setTimeout(resolve, pauseMs));
      }
    };
    if (isVisible) void repeat();
    return () => ended.abort();
  }, [key, isVisible]);
  return error;
}

function useVisibility(): boolean {
  const [isVisible, setVisible] = useState(!document.hidden);
  useEffect(() => {
    const update = (): void => setVisible(!document.hidden);
    document.addEventListener("visibilitychange", update);
    return () => document.removeEventListener("visibilitychange", update);
  }, []);
  return isVisible;
}
