/**
 * Decides whether a simulated cluster uses real Raft, which takes several times as long as a shared
 * log, and with which settings.
 */
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import type { RaftSettings } from "../agreement/raft-consensus.js";
import { pick } from "../pick.js";
import { GOOD_LINK, type LinkQuality } from "../raft/network.js";

export interface ConsensusPlan {
  readonly managers: number;
  readonly settings: RaftSettings;
}

/** One of this many seeds uses real Raft. */
const SHARE = 6;
const MANAGERS = [3, 3, 3, 3, 3, 5, 1];

/** @returns undefined for a shared log */
export function consensusPlanOf(seed: number): ConsensusPlan | undefined {
  const random = seededRandom(`whole ${seed}/agreement`);
  if (random.below(SHARE) > 0) return undefined;
  return { managers: pick(random, MANAGERS), settings: settingsOf(random) };
}

export function settingsOf(random: Random): RaftSettings {
  return {
    compaction: {
      snapshotInterval: pick(random, [15, 60, 300, 10_000]),
      logEntriesForSlowFollowers: pick(random, [0, 10, 500]),
    },
    sizes: { segmentBytes: pick(random, [4_000, 16_000, 64_000]), growBytes: 4_096 },
    linkQuality: linkQualityOf(random),
  };
}

/** Network conditions between managers for the whole run. */
function linkQualityOf(random: Random): LinkQuality {
  if (random.below(2) === 0) return GOOD_LINK;
  return {
    lost: pick(random, [0, 5, 30]),
    doubled: pick(random, [0, 20]),
    late: pick(random, [0, 20]),
    delayMs: 1 + random.below(20),
    order: pick(random, ["kept", "any"]),
  };
}
