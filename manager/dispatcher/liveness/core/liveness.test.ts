import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import { CLOSED_LIMIT_MS, SILENCE_LIMIT_MS } from "../../../../shared/model/liveness-limits.js";
import { LivenessWorld } from "../../../../test/liveness-world.js";
import { byTier } from "../../../../test/setup/tier.js";
import { CHECK_PERIOD_MS } from "./liveness.js";

const names = (count: number, prefix = "n"): string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}${index}`);

test("a slow new leader waits for its nodes as long as others keep connecting", () => {
  const world = new LivenessWorld();
  for (const name of [...names(150), "lost"]) world.expect(name, "ready");
  expect(world.liveness.clusterSize).toBe(100);
  for (const name of names(150)) world.run(200).connect(name);
  expect(world.run(10_000).log.filter((line) => line.endsWith("down"))).toEqual(["33.1 lost down"]);
});

test.each([
  { nodes: 500, periodMs: 100 },
  { nodes: 5_000, periodMs: 1_000 },
])("$nodes nodes that are awaited are checked every $periodMs ms", ({ nodes, periodMs }) => {
  const world = new LivenessWorld();
  for (const name of names(nodes)) world.expect(name, "ready");
  expect(world.liveness.scheduleCheck(0)).toBe(periodMs);
});

describe("silence", () => {
  test("a node that sends heartbeats stays ready", () => {
    const world = new LivenessWorld();
    world.connect("a");
    expect(world.run(600_000).log).toEqual(["0.0 a ready"]);
  });

  test("a node is down after three seconds, and ready as soon as it returns", () => {
    const world = new LivenessWorld();
    world.connect("a", "b");
    world.run(10_000).mute("a");
    world.run(20_000).connect("a");
    expect(world.run(10_000).log).toEqual([
      "0.0 a ready",
      "0.0 b ready",
      "13.0 a down",
      "30.0 a ready",
    ]);
    expect(world.liveness.statusOf("a" as NodeId)?.message).toBe("");
  });

  test("the message is Docker's", () => {
    const world = new LivenessWorld();
    world.connect("a");
    world.mute("a");
    world.run(5_000);
    expect(world.liveness.statusOf("a" as NodeId)).toEqual({
      state: "down",
      message: "heartbeat failure",
    });
  });
});

describe("a stream closed by its host", () => {
  test("disconnects the node after one second and marks it down after thirty", () => {
    const world = new LivenessWorld();
    world.connect("a");
    world.run(5_000).close("a");
    expect(world.run(60_000).log).toEqual(["0.0 a ready", "6.0 a disconnected", "35.0 a down"]);
  });

  test("a restarting daemon is ready again without being down", () => {
    const world = new LivenessWorld();
    world.connect("a");
    world.run(5_000).close("a");
    world.run(500).connect("a");
    world.run(5_000).close("a");
    world.run(20_000).connect("a");
    expect(world.run(5_000).log).toEqual([
      "0.0 a ready",
      "5.5 a ready",
      "11.5 a disconnected",
      "30.5 a ready",
    ]);
  });

  test("a stream that ends after a silence counts as a lost connection, and the silence timeout continues", () => {
    const world = new LivenessWorld();
    world.connect("a");
    world.run(5_000).mute("a");
    world.run(1_500).close("a");
    expect(world.run(10_000).log).toEqual(["0.0 a ready", "8.0 a down"]);
  });
});

describe("a new leader", () => {
  test.each([
    ["ready", ["3.0 a down"]],
    ["unknown", ["30.0 a down"]],
    ["disconnected", ["30.0 a down"]],
    ["down", []],
  ] as const)("restarts the timeout of a node that was %s", (state, log) => {
    const world = new LivenessWorld();
    world.expect("a", state);
    expect(world.run(60_000).log).toEqual(log);
  });

  test("marks a down node ready as soon as it connects", () => {
    const world = new LivenessWorld();
    world.expect("a", "down");
    world.run(1_000).connect("a");
    expect(world.run(5_000).log).toEqual(["1.0 a ready"]);
  });

  test("allows more time when many nodes connect at once", () => {
    const world = new LivenessWorld();
    for (const name of names(9)) world.expect(name, "ready");
    world.run(1_000).connect(...names(5));
    world.run(2_800).connect(...names(9).slice(5));
    expect(world.run(10_000).log.filter((line) => line.includes("down"))).toEqual([]);
  });
});

describe("a stalled manager", () => {
  test.each([1_000, 2_900, 3_100, 10_000, 600_000])(
    "a stall of %i ms marks no node down",
    (stallMs) => {
      const world = new LivenessWorld();
      world.connect("a");
      world.run(2_300).stall(stallMs);
      expect(world.run(10_000).log).toEqual(["0.0 a ready"]);
    },
  );

  test("a node that failed during the stall is detected afterwards", () => {
    const world = new LivenessWorld();
    world.connect("a", "b");
    world.run(2_300).mute("a");
    world.stall(10_000);
    world.run(3_000);
    expect(world.log.slice(2)).toEqual(["14.8 a down"]);
  });
});

describe("a flapping node", () => {
  test("must stay connected longer each time before it is ready", () => {
    const world = new LivenessWorld();
    const waitsMs: number[] = [];
    for (let loss = 0; loss < 9; loss++) {
      world.connect("a");
      const cameMs = world.nowMs;
      while (world.liveness.statusOf("a" as NodeId)?.state !== "ready") world.run(CHECK_PERIOD_MS);
      waitsMs.push(world.nowMs - cameMs);
      world.mute("a");
      world.run(4_000);
    }
    expect(waitsMs).toEqual([0, 0, 1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 60_000]);
  });

  test("has a message with the reason, and old failures are ignored after some time", () => {
    const world = new LivenessWorld();
    for (let loss = 0; loss < 3; loss++) {
      world.connect("a");
      world.run(3_000).mute("a");
      world.run(4_000);
    }
    world.connect("a");
    expect(world.liveness.statusOf("a" as NodeId)).toEqual({
      state: "down",
      message: "flapping, down 3 times within minutes: ready after 2 s without a failure",
    });
    world.run(400_000).mute("a");
    world.run(4_000).connect("a");
    expect(world.log.at(-1)).toMatch(/ready$/);
  });

  test("restarts the waiting time when its daemon restarts", () => {
    const world = new LivenessWorld();
    for (let loss = 0; loss < 4; loss++) {
      world.connect("a");
      world.run(3_000).mute("a");
      world.run(4_000);
    }
    world.connect("a");
    world.run(2_000).close("a");
    world.run(200).connect("a");
    expect(world.liveness.statusOf("a" as NodeId)?.state).toBe("down");
    world.run(4_100);
    expect(world.liveness.statusOf("a" as NodeId)?.state).toBe("ready");
  });
});

describe("a mass failure", () => {
  /** When the first node goes down, in seconds after the silence began. */
  function firstDown(world: LivenessWorld): number | undefined {
    const line = world.log.find((entry) => entry.endsWith("down"));
    return line === undefined ? undefined : Number(line.split(" ")[0]) - 10;
  }

  test.each([
    ["two of five: the cluster is too small", 5, 2, "fresh", 3],
    ["two of six: no more than a third", 6, 2, "fresh", 3],
    ["three of six, the rest responding", 6, 3, "fresh", 4],
    ["forty of a hundred, the rest responding", 100, 40, "fresh", 4],
    ["three of six, without a quorum of managers", 6, 3, "stale", 8],
    ["all of six", 6, 6, "fresh", 8],
  ] as const)("%s", (_case, count, silent, quorum, seconds) => {
    const world = new LivenessWorld();
    world.connect(...names(count));
    world.run(10_000).mute(...names(silent));
    world.quorum = quorum;
    world.run(20_000);
    expect(firstDown(world)).toBe(seconds);
    const downs = world.log.filter((line) => line.endsWith("down"));
    expect(downs).toHaveLength(silent);
  });

  test("marks no node down if the manager was disconnected for a while", () => {
    const world = new LivenessWorld();
    world.connect(...names(20));
    world.run(10_000).mute(...names(20));
    world.run(7_000).connect(...names(20));
    world.run(20_000);
    expect(firstDown(world)).toBeUndefined();
  });

  test("is suppressed again in a second incident", () => {
    const world = new LivenessWorld();
    world.connect(...names(12));
    world.run(10_000).mute(...names(5));
    world.run(10_000).connect(...names(5));
    world.log.length = 0;
    world.run(10_000).mute(...names(5));
    world.run(10_000);
    expect(world.log.filter((line) => line.endsWith("down"))[0]).toMatch(/^34\.0 /);
  });
});

describe("invariants", () => {
  const runs = { numRuns: byTier({ gate: 25, release: 100 }) };
  const steps = fc.array(
    fc.oneof(
      fc.record({ kind: fc.constant("run" as const), ms: fc.integer({ min: 100, max: 40_000 }) }),
      fc.record({ kind: fc.constant("stall" as const), ms: fc.integer({ min: 0, max: 40_000 }) }),
      fc.record({
        kind: fc.constantFrom("mute", "close", "connect"),
        node: fc.integer({ min: 1, max: 7 }),
      }),
    ),
    { maxLength: 40, size: "max" },
  );

  test("a node that sends heartbeats is never marked down", async () => {
    await fc.assert(
      fc.property(steps, (script) => {
        const world = new LivenessWorld();
        world.connect(...names(8));
        play(world, script);
        world.run(100);
        expect(world.log.filter((line) => / n0 (?!ready)/.test(line))).toEqual([]);
      }),
      runs,
    );
  });

  test("a silent node is eventually down, and a returned one is eventually ready", async () => {
    await fc.assert(
      fc.property(steps, (script) => {
        const world = new LivenessWorld();
        world.connect(...names(8));
        play(world, script);
        world.mute("n1");
        world.connect("n2");
        world.run(CLOSED_LIMIT_MS + 61_000);
        expect(world.liveness.statusOf("n1" as NodeId)?.state).toBe("down");
        expect(world.liveness.statusOf("n2" as NodeId)?.state).toBe("ready");
      }),
      runs,
    );
  });

  test("no node is marked down before its silence limit", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: SILENCE_LIMIT_MS - 200 }), (ms) => {
        const world = new LivenessWorld();
        world.connect("n0");
        world.run(1_000).mute("n0");
        world.run(ms);
        expect(world.liveness.statusOf("n0" as NodeId)?.state).toBe("ready");
      }),
    );
  });

  function play(
    world: LivenessWorld,
    script: readonly ({ kind: "run" | "stall"; ms: number } | { kind: string; node: number })[],
  ): void {
    for (const step of script) {
      if ("ms" in step) {
        if (step.kind === "run") world.run(step.ms);
        else world.stall(step.ms);
      } else if (step.kind === "mute") world.mute(`n${step.node}`);
      else if (step.kind === "close") world.close(`n${step.node}`);
      else world.connect(`n${step.node}`);
    }
  }
});
