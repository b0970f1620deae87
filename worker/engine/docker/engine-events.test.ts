import { expect, test } from "vitest";

import type { TaskId } from "../../../shared/model/ids.js";
import type { EngineEvent } from "../engine.js";
import { withOtherEvents } from "./engine-events.js";

const TASK: EngineEvent = { kind: "task", taskId: "t" as TaskId };

/** Resolves when `signal` aborts, or when the test triggers a change. */
class Changes {
  #emit: () => void = () => undefined;

  readonly next = (signal: AbortSignal): Promise<readonly EngineEvent[]> =>
    new Promise((resolve) => {
      this.#emit = () => resolve([{ kind: "resync" }]);
      signal.addEventListener("abort", () => resolve([]), { once: true });
    });

  emit(): void {
    this.#emit();
  }
}

/** Yields the given events, then waits for the signal. */
async function* eventsUntil(
  signal: AbortSignal,
  ...events: readonly EngineEvent[]
): AsyncIterable<EngineEvent> {
  yield* events;
  await new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
}

test("changes are yielded between events until the stream ends", async () => {
  const stop = new AbortController();
  const changes = new Changes();
  const seen: string[] = [];
  for await (const event of withOtherEvents(
    eventsUntil(stop.signal, TASK, TASK),
    changes.next,
    stop.signal,
  )) {
    seen.push(event.kind);
    if (seen.length === 4) stop.abort();
    else if (seen.length >= 2) setImmediate(() => changes.emit());
  }
  expect(seen).toEqual(["task", "task", "resync", "resync"]);
});

test("frequent events do not interrupt the search for missed ones", async () => {
  const stop = new AbortController();
  const searches: AbortSignal[] = [];
  const search = (signal: AbortSignal) => {
    searches.push(signal);
    return new Changes().next(signal);
  };
  const source = eventsUntil(stop.signal, TASK, TASK, TASK);
  const events = withOtherEvents(source, search, stop.signal)[Symbol.asyncIterator]();
  for (let i = 0; i < 3; i++) await events.next();
  expect(searches.map(({ aborted }) => aborted)).toEqual([false]);
  await events.return?.();
  expect(searches.map(({ aborted }) => aborted)).toEqual([true]);
});

test("ending the iteration early does not wait for the source", async () => {
  const stop = new AbortController();
  const changes = new Changes();
  for await (const event of withOtherEvents(
    eventsUntil(stop.signal, TASK),
    changes.next,
    stop.signal,
  )) {
    if (event.kind === "resync") break;
    setImmediate(() => changes.emit());
  }
  stop.abort();
});
