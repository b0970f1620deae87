import { expect, onTestFinished, test } from "vitest";

import { Measurements } from "../../../shared/metrics/measurements.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { sampleNode } from "../../../test/samples/objects.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { runLoops } from "./control-loop.js";
import type { KeyedLoop, Loop } from "./loop.js";
import { WorkQueue } from "./work-queue.js";

interface Started {
  readonly key: string;
  readonly finish: () => void;
  readonly fail: () => void;
}

function contextOn(clock: ManualClock) {
  const { store } = createMemoryStore({ clock });
  return { store, clock, logger: silentLogger, measurements: new Measurements() };
}

/** A loop whose pass finishes on command of the test. */
function start({ concurrency = 1 } = {}) {
  const clock = new ManualClock();
  const started: Started[] = [];
  const stop = new AbortController();
  const queue = new WorkQueue<string>(clock);
  const loop: KeyedLoop = {
    name: "test",
    queue,
    concurrency,
    pass: (key) =>
      new Promise((resolve, reject) => {
        started.push({ key, finish: resolve, fail: () => reject(new Error("test failure")) });
      }),
  };
  const context = contextOn(clock);
  const ended = runLoops([loop], context, stop.signal);
  const settle = () => clock.advance(0);
  const keys = () => started.map(({ key }) => key);
  return { ...context, queue, started, stop, ended, settle, keys };
}

test("a key enqueued many times is reconciled once", async () => {
  const { queue, keys, settle, started } = start();
  for (let i = 0; i < 10; i++) queue.enqueue("a");
  await settle();
  started[0]!.finish();
  await settle();
  expect(keys()).toEqual(["a"]);
});

test("a key enqueued while it is reconciled is reconciled once more", async () => {
  const { queue, keys, settle, started } = start();
  queue.enqueue("a");
  await settle();
  queue.enqueue("a");
  queue.enqueue("a");
  started[0]!.finish();
  await settle();
  expect(keys()).toEqual(["a", "a"]);
  started[1]!.finish();
  await settle();
  expect(keys()).toHaveLength(2);
});

test("several keys run concurrently, but never one key twice", async () => {
  const { queue, keys, settle, started } = start({ concurrency: 3 });
  for (const key of ["a", "b"]) queue.enqueue(key);
  await settle();
  queue.enqueue("a");
  queue.enqueue("c");
  queue.enqueue("d");
  await settle();
  expect(keys()).toEqual(["a", "b", "c"]);
  started[1]!.finish();
  await settle();
  expect(keys()).toEqual(["a", "b", "c", "d"]);
  started[0]!.finish();
  await settle();
  expect(keys()).toEqual(["a", "b", "c", "d", "a"]);
});

test("a failed key is retried after 50 ms, and the delay doubles up to 5 s", async () => {
  const { clock, queue, keys, settle, started } = start();
  queue.enqueue("a");
  await settle();
  for (const delayMs of [50, 100, 200, 400, 800, 1600, 3200, 5000, 5000]) {
    const tries = started.length;
    started.at(-1)!.fail();
    await clock.advance(delayMs - 1);
    expect(keys()).toHaveLength(tries);
    await clock.advance(1);
    expect(keys()).toHaveLength(tries + 1);
  }
  started.at(-1)!.finish();
  await settle();
  queue.enqueue("a");
  await settle();
  started.at(-1)!.fail();
  const tries = started.length;
  await clock.advance(50);
  expect(keys()).toHaveLength(tries + 1);
});

test("the earlier of two delays for a key counts", async () => {
  const { clock, queue, keys } = start();
  queue.enqueueAfter("a", 100);
  queue.enqueueAfter("a", 10);
  queue.enqueueAfter("a", 50);
  await clock.advance(9);
  expect(keys()).toEqual([]);
  await clock.advance(1);
  expect(keys()).toEqual(["a"]);
  expect(clock.pending).toBe(0);
});

test("an aborted loop ends only after its reconciler has, and leaves no timer", async () => {
  const { clock, queue, settle, started, stop, ended } = start({ concurrency: 2 });
  let over = false;
  void ended.then(() => (over = true));
  queue.enqueue("a");
  queue.enqueueAfter("b", 1000);
  await settle();
  stop.abort();
  await settle();
  expect(over).toBe(false);
  started[0]!.finish();
  await settle();
  expect(over).toBe(true);
  expect(clock.pending).toBe(0);
});

test("reconcilers that never wait let other events have their turn", async () => {
  const clock = new ManualClock();
  const time = { workedMs: 0 };
  const reconciled: string[] = [];
  const stop = new AbortController();
  const busyClock: Clock = {
    nowMs: () => clock.nowMs() + time.workedMs,
    wallMs: () => clock.wallMs(),
    sleep: (delayMs, signal) => clock.sleep(delayMs, signal),
    after: (delayMs, callback) => clock.after(delayMs, callback),
  };
  const loop: KeyedLoop = {
    name: "test",
    queue: new WorkQueue(busyClock),
    concurrency: 4,
    pass: (key) => {
      time.workedMs += 10;
      reconciled.push(key);
      return Promise.resolve();
    },
  };
  for (const key of "abcdef") loop.queue.enqueue(key);
  clock.after(0, () => reconciled.push("-"));
  const ended = runLoops([loop], { ...contextOn(clock), clock: busyClock }, stop.signal);
  await clock.advance(1);
  expect(reconciled.join("")).toBe("ab-cdef");
  stop.abort();
  await ended;
});

test("each pass is timed under the name of its loop, also one that fails", async () => {
  const { clock, measurements, queue, started } = start({ concurrency: 2 });
  for (const key of ["a", "b"]) queue.enqueue(key);
  await clock.advance(250);
  started[0]!.finish();
  await clock.advance(250);
  started[1]!.fail();
  await clock.advance(0);
  const text = await measurements.registry.metrics();
  expect(text).toContain('skep_loop_pass_duration_seconds_count{loop="test"} 2\n');
  expect(text).toContain('skep_loop_pass_duration_seconds_sum{loop="test"} 0.75\n');
});

/** Runs a loop without keys, and records when its passes begin. */
function startWithoutKeys(declared: Partial<Loop>, clock = new ManualClock()) {
  const context = contextOn(clock);
  const beganMs: number[] = [];
  const loop: Loop = {
    ...declared,
    name: "test",
    async pass(pass) {
      beganMs.push(clock.nowMs());
      await declared.pass?.(pass);
    },
  };
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  void runLoops([loop], context, stop.signal);
  return { ...context, beganMs };
}

test("a loop without keys has a pass at the start, and after the events that wake it", async () => {
  const { beganMs, clock, store } = startWithoutKeys({
    wakesOn: ({ after, type }) => type === "node" && after?.id === "watched",
  });
  for (const id of ["other", "watched"]) {
    await clock.advance(10);
    await store.update((tx) => tx.apply({ kind: "create-node", node: sampleNode({ id }) }));
  }
  await clock.advance(10);
  expect(beganMs).toEqual([0, 20]);
});

test("a pass asks for the next one, at once or after a delay", async () => {
  const { beganMs, clock } = startWithoutKeys({
    async pass({ repeat, repeatAfter }) {
      await Promise.resolve();
      if (beganMs.length === 1) repeatAfter(30);
      if (beganMs.length === 2) repeat();
    },
  });
  await clock.advance(1_000);
  expect(beganMs).toEqual([0, 30, 30]);
});

test("a period counts from the start of the term, and from the start of each pass", async () => {
  const clock = new ManualClock();
  const { beganMs } = startWithoutKeys(
    { periodMs: 100, pass: ({ signal }) => clock.sleep(40, signal) },
    clock,
  );
  await clock.advance(350);
  expect(beganMs).toEqual([100, 200, 300]);
});

test("a loop is stopped after its last pass, and observes nothing afterwards", async () => {
  const context = contextOn(new ManualClock());
  const { clock, store } = context;
  const seen: string[] = [];
  const wait = async (what: string): Promise<void> => {
    await clock.sleep(10, new AbortController().signal);
    seen.push(`${what} at ${clock.nowMs()}`);
  };
  const loop: KeyedLoop = {
    name: "test",
    queue: new WorkQueue(clock),
    start: () => loop.queue.enqueue("a"),
    observe: () => seen.push("observed"),
    pass: () => wait("passed"),
    stop: () => wait("stopped"),
  };
  const stop = new AbortController();
  void runLoops([loop], context, stop.signal).then(() => seen.push("ended"));
  stop.abort();
  await clock.advance(100);
  await store.update((tx) => tx.apply({ kind: "create-node", node: sampleNode({ id: "late" }) }));
  expect(seen).toEqual(["passed at 10", "stopped at 20", "ended"]);
});

test("a loop that fails outside a pass ends the others, and is named", async () => {
  const context = contextOn(new ManualClock());
  const pass = () => Promise.resolve();
  const broken: KeyedLoop = {
    name: "broken loop",
    queue: new WorkQueue(context.clock),
    start() {
      throw new Error("test failure");
    },
    pass,
  };
  const loops = [{ name: "other loop", periodMs: 100, pass }, broken];
  const ended = runLoops(loops, context, new AbortController().signal);
  await expect(ended).rejects.toThrow("the broken loop failed");
  expect(context.clock.pending).toBe(0);
});
