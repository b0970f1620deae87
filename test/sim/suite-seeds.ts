/**
 * The seeds that each tier runs; `npm run sim` runs more. What a seed finds becomes a transcript or
 * a direct test with a mutant, because the run of a seed changes with the code.
 */
import {
  FIRST_DIRECTORY_SEED,
  FIRST_DISTRIBUTED_SEED,
  FIRST_DRAIN_SEED,
  FIRST_ROTATION_SEED,
  FIRST_STANDBY_SEED,
} from "./volumes/workloads.js";
import { FIRST_ADDRESS_JOB_SEED } from "./whole/address-job-check.js";
import { FIRST_ENCRYPTION_SEED } from "./whole/encryption.js";
import { FIRST_FLOATING_SEED } from "./whole/floating-addresses.js";
import { FIRST_PROBLEM_SEED } from "./whole/long-faults.js";
import { FIRST_MINIMUM_SEED } from "./whole/minimums.js";
import { FIRST_NETWORK_FAULT_SEED } from "./whole/network-faults.js";
import { FIRST_SMALL_NETWORK_SEED } from "./whole/networks.js";
import { FIRST_ONE_OFF_SEED } from "./whole/one-off-clients.js";
import { FIRST_PRIMARY_SEED } from "./whole/primaries.js";
import { FIRST_ROUTE_SEED } from "./whole/routes.js";
import { FIRST_CANARY_SEED } from "./whole/user-requests.js";

export interface SuiteSeeds {
  readonly gate: readonly number[];
  readonly release: readonly number[];
}

export const RAFT_SEEDS: SuiteSeeds = {
  gate: seedRange(1, 35),
  release: seedRange(1, 300),
};

export const CLUSTER_SEEDS: SuiteSeeds = {
  gate: [
    ...seedRange(1, 21),
    // This one has an update with a failure that its ratio allows.
    36,
    ...seedRange(FIRST_SMALL_NETWORK_SEED, 5),
    ...seedRange(FIRST_CANARY_SEED, 5),
    ...seedRange(FIRST_ROUTE_SEED, 5),
    // This one has competing claims.
    FIRST_PRIMARY_SEED + 4,
    ...seedRange(FIRST_ONE_OFF_SEED, 3),
    ...seedRange(FIRST_ADDRESS_JOB_SEED, 1),
    ...seedRange(FIRST_MINIMUM_SEED, 3),
    ...seedRange(FIRST_NETWORK_FAULT_SEED, 3),
    ...seedRange(FIRST_ENCRYPTION_SEED, 2),
    // In this one a daemon restarts before a stage is on its disk.
    FIRST_ENCRYPTION_SEED + 7,
  ],
  release: [
    ...seedRange(1, 120),
    ...seedRange(FIRST_SMALL_NETWORK_SEED, 20),
    ...seedRange(FIRST_CANARY_SEED, 20),
    ...seedRange(FIRST_ROUTE_SEED, 20),
    ...seedRange(FIRST_PRIMARY_SEED, 20),
    ...seedRange(FIRST_FLOATING_SEED, 20),
    ...seedRange(FIRST_ONE_OFF_SEED, 20),
    ...seedRange(FIRST_ADDRESS_JOB_SEED, 20),
    ...seedRange(FIRST_MINIMUM_SEED, 20),
    ...seedRange(FIRST_NETWORK_FAULT_SEED, 20),
    ...seedRange(FIRST_ENCRYPTION_SEED, 20),
  ],
};

export const PROBLEM_SEEDS: SuiteSeeds = {
  // This one has an election while a problem is about to close.
  gate: [FIRST_PROBLEM_SEED + 4],
  release: seedRange(FIRST_PROBLEM_SEED, 15),
};

export const VOLUME_SEEDS: SuiteSeeds = {
  // Only 36 has a maintenance, and restores the state while the hosts keep their disks.
  gate: [
    1,
    2,
    3,
    4,
    5,
    36,
    ...seedRange(FIRST_STANDBY_SEED, 4),
    FIRST_DIRECTORY_SEED,
    FIRST_ROTATION_SEED,
    FIRST_DRAIN_SEED,
    ...seedRange(FIRST_DISTRIBUTED_SEED, 2),
  ],
  release: [
    ...seedRange(1, 50),
    ...seedRange(FIRST_MINIMUM_SEED, 8),
    ...seedRange(FIRST_STANDBY_SEED, 24),
    ...seedRange(FIRST_DIRECTORY_SEED, 8),
    ...seedRange(FIRST_ROTATION_SEED, 6),
    ...seedRange(FIRST_DRAIN_SEED, 8),
    ...seedRange(FIRST_DISTRIBUTED_SEED, 15),
  ],
};

export const RELEASE_SEEDS: SuiteSeeds = {
  // Seed 4 has real Raft.
  gate: [1, 2, 4],
  release: seedRange(1, 30),
};

/** For each kind of faults in the simulation of agents. */
export const AGENT_SEEDS: SuiteSeeds = {
  gate: seedRange(0, 2),
  release: seedRange(0, 12),
};

/** The seeds of each tier, without those that the tier before it has run. */
export function seedsByTier({ gate, release }: SuiteSeeds): SuiteSeeds {
  return { gate, release: release.filter((seed) => !gate.includes(seed)) };
}

function seedRange(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, i) => first + i);
}
