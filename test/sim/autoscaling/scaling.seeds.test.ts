import { expect, test } from "vitest";

import { DAY_MS, HOUR_MS } from "../../../shared/core/time.js";
import { byTier } from "../../setup/tier.js";
import { replayOf, runSeed } from "./run-seed.js";

const DURATION_MS = byTier({ gate: 4 * HOUR_MS, release: 7 * DAY_MS });

// The three seeds have the three kinds of targets.
test.each(byTier({ gate: [1], release: [1, 2, 3] }))(
  "a service follows its daily load without flapping (seed %i)",
  async (seed) => {
    const { completed, violation } = await runSeed(seed, {}, DURATION_MS);
    expect(violation, replayOf(seed)).toBeUndefined();
    const events = ["deployment", "rollback", "canaries", "election", "lost host", "surge"];
    const expected = byTier({ gate: ["increase"], release: ["increase", "decrease", ...events] });
    expect(completed).toEqual(expect.arrayContaining(expected));
  },
  byTier({ gate: 120_000, release: 1_800_000 }),
);
