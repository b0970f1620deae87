import { describe, expect, test } from "vitest";

import { byTier } from "../../setup/tier.js";
import type { RunReport } from "../operation-seeds.js";
import { seedsByTier, VOLUME_SEEDS } from "../suite-seeds.js";
import { testDeterminism, testSeeds } from "../test-seeds.js";
import { replayOf, runSeed } from "./run-seed.js";
import { FIRST_STANDBY_SEED } from "./workloads.js";

const reports = new Map<number, RunReport>();

async function runOnce(seed: number): Promise<RunReport> {
  const report = reports.get(seed) ?? (await runSeed(seed));
  reports.set(seed, report);
  return report;
}

describe("simulated clusters with volumes", () => {
  testSeeds(byTier(seedsByTier(VOLUME_SEEDS)), { run: runOnce, replay: replayOf });
  testDeterminism(byTier({ gate: [3], release: [3, 11, 66, FIRST_STANDBY_SEED + 2] }), {
    run: runSeed,
    replay: replayOf,
  });

  test("complete every kind of operation", async () => {
    const kinds = new Set<string>();
    for (const seed of VOLUME_SEEDS.gate)
      for (const kind of (await runOnce(seed)).completed) kinds.add(kind);
    expect([...kinds].sort().join(" ")).toBe(
      "backup list move recovery restore restore-beside revert set-up verify verify-archive",
    );
  });
});
