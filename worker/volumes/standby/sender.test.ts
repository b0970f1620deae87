import { expect, test } from "vitest";

import { MINUTE_MS } from "../../../shared/core/time.js";
import { replication, RoundsWorld } from "../../../test/standbys/rounds-world.js";

const NEVER = new AbortController().signal;

/** After the first moment, each freeze takes `freezeMs`. `starts` has their times since that moment. */
async function withFreezes(freezeMs: number, outcome: "succeeds" | "fails") {
  const world = new RoundsWorld();
  const { clock } = world;
  const [a, b] = [await world.addHost("a"), await world.addHost("b")];
  a.write("db", "1");
  world.assign(replication(a, b, ["db"]));
  await clock.advance(0);
  const firstMs = clock.nowMs();
  const starts: number[] = [];
  a.pool.onStep = async (step) => {
    if (step !== "take") return;
    starts.push(clock.nowMs() - firstMs);
    if (freezeMs > 0) await clock.sleep(freezeMs, NEVER);
    if (outcome === "fails") throw new Error("the snapshot has failed");
  };
  return { a, b, clock, starts };
}

test.each([
  [400, "succeeds", [2_000, 4_000]],
  [2_500, "succeeds", [2_000, 12_000]],
  [3_000, "fails", [2_000, 14_000]],
  [20_000, "succeeds", [2_000, 31_000]],
] as const)("tasks rest after a snapshot of %i ms that %s", async (freezeMs, outcome, expected) => {
  const { clock, starts } = await withFreezes(freezeMs, outcome);
  await clock.advance(MINUTE_MS);
  expect(starts.slice(0, 2)).toEqual(expected);
});

test("a slow sync before the freeze causes no rest", async () => {
  const { a, clock, starts } = await withFreezes(100, "succeeds");
  a.pool.beforeFreeze = (signal) => clock.sleep(3_000, signal);
  await clock.advance(MINUTE_MS);
  expect(starts.slice(0, 2)).toEqual([5_000, 8_400]);
});

test("the last round of a shutdown does not wait for that rest", async () => {
  const { a, b, clock } = await withFreezes(2_500, "succeeds");
  await clock.advance(5_000);
  a.write("db", "2");
  void a.rounds.beforeShutdown();
  await clock.advance(2_500);
  expect(b.received["db"]).toBe("12");
});

test("a shutdown waits for a slow last round", async () => {
  const { a, b, clock } = await withFreezes(100, "succeeds");
  a.pool.beforeFreeze = (signal) => clock.sleep(6_000, signal);
  a.write("db", "2");
  const received = a.rounds.beforeShutdown().then(() => b.received["db"]);
  await clock.advance(15_000);
  expect(await received).toBe("12");
});

test("rounds that keep failing freeze the tasks less often", async () => {
  const { clock, starts } = await withFreezes(0, "fails");
  await clock.advance(MINUTE_MS);
  expect(starts.slice(-3)).toEqual([38_000, 48_000, 58_000]);
});
