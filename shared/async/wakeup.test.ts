import { getEventListeners } from "node:events";
import { setImmediate as settled } from "node:timers/promises";

import { expect, test } from "vitest";

import { systemClock } from "../ports/system-clock.js";
import { Wakeup } from "./wakeup.js";

const NEVER_MS = 1e9;

test("wakes the oldest waiter or all, and none that waits later", async () => {
  const wakeup = new Wakeup();
  const woken: string[] = [];
  const wait = (name: string) => void wakeup.wait().then(() => woken.push(name));
  wakeup.wake();
  for (const name of ["a", "b", "c"]) wait(name);
  wakeup.wakeOne();
  await settled();
  expect(woken).toEqual(["a"]);
  wakeup.wake();
  wait("d");
  await settled();
  expect(woken).toEqual(["a", "b", "c"]);
});

test("a wait ends at its limit, at a wake-up or at an abort, and leaves no listener", async () => {
  const wakeup = new Wakeup();
  const controller = new AbortController();
  const { signal } = controller;
  await wakeup.waitAtMost(systemClock, -1, signal);
  const woken = wakeup.waitAtMost(systemClock, NEVER_MS, signal);
  wakeup.wake();
  await woken;
  expect(getEventListeners(signal, "abort")).toEqual([]);
  const aborted = wakeup.waitAtMost(systemClock, NEVER_MS, signal);
  controller.abort();
  await aborted;
  await wakeup.wait(signal);
});
