import { getEventListeners } from "node:events";

import { expect, test, vi } from "vitest";

import { abortable, childController, onAbort, whenAborted } from "./signals.js";

const REASON = new Error("stopped");

test("a listener is called also if the signal has aborted before, but not once it is removed", () => {
  const [late, removed] = [vi.fn(), vi.fn()];
  const controller = new AbortController();
  onAbort(controller.signal, removed)();
  controller.abort();
  onAbort(controller.signal, late);
  expect([late.mock.calls.length, removed.mock.calls.length]).toEqual([1, 0]);
});

test("an abort ends the waits, with its reason", async () => {
  const controller = new AbortController();
  const waits = [
    whenAborted(controller.signal),
    abortable(new Promise(() => undefined), controller.signal).catch((error: unknown) => error),
  ];
  controller.abort(REASON);
  expect(await Promise.all(waits)).toEqual([undefined, REASON]);
});

test("work that has ended leaves no listener", async () => {
  const { signal } = new AbortController();
  expect(await abortable(Promise.resolve(7), signal)).toBe(7);
  childController(signal)[Symbol.dispose]();
  expect(getEventListeners(signal, "abort")).toEqual([]);
});

test("a child aborts with its parent, and not the other way round", () => {
  const parent = new AbortController();
  using first = childController(parent.signal);
  using second = childController(parent.signal);
  first.abort();
  expect(parent.signal.aborted).toBe(false);
  parent.abort(REASON);
  expect(second.signal.reason).toBe(REASON);
});
