/** What a leader offers to its loops. Each loop declares the part of it that it needs. */
import type { Measurements } from "../shared/metrics/measurements.js";
import type { Random } from "../shared/ports/random.js";
import { checkWritesOf } from "./api/access/check-writes.js";
import type { ApiManager } from "./api/api-host.js";
import type { FeatureRules } from "./api/feature-rules.js";
import type { Consensus, ConsensusOptions } from "./consensus/consensus.js";
import { createBackup } from "./consensus/force-new-cluster.js";
import type { ManagerList } from "./consensus/membership/manager-list.js";
import type { RaftGroup } from "./consensus/membership/membership-reconciler.js";
import type { Tunnels } from "./dispatcher/node-access/tunnels/tunnels.js";
import type { FeatureMemory } from "./leader/core/feature-memory.js";
import type { LoopContext } from "./leader/loops/loop.js";
import type { CheckWrites } from "./leader/operations/operation-kind.js";

export interface LeaderContext extends LoopContext {
  readonly features: readonly FeatureRules[];
  /** This source is cryptographically secure. */
  readonly random: Random;
  readonly measurements: Measurements | undefined;
  readonly raft: RaftGroup;
  readonly managers: ManagerList;
  /** Resolves once a quorum has confirmed the leader. It writes nothing. */
  readonly confirmQuorum: (signal: AbortSignal) => Promise<unknown>;
  /** The state of the cluster as a backup, unencrypted. */
  readonly stateBackup: () => AsyncIterable<Uint8Array>;
  readonly checkWrites: CheckWrites;
  /** The manager as the API sees it, for dry runs and the rules of problems. */
  readonly manager: ApiManager;
  readonly memory: FeatureMemory;
  readonly tunnels: Pick<Tunnels, "open">;
}

export function leaderContext(
  options: Pick<ConsensusOptions, "clock" | "logger" | "measurements" | "random"> &
    Pick<LeaderContext, "features">,
  { log, managers, store }: Consensus,
  manager: ApiManager,
): LeaderContext {
  const { clock, logger, measurements, random } = options;
  return {
    features: options.features,
    store,
    clock,
    logger,
    random,
    measurements,
    raft: log,
    managers,
    confirmQuorum: (signal) => log.readIndex(signal),
    stateBackup: () => createBackup(store, log).content,
    checkWrites: (tx, by) => checkWritesOf(tx, by, options.features),
    manager,
    memory: manager.memory,
    tunnels: manager.tunnels,
  };
}
