/** The Raft settings of the cluster's spec. Each manager uses the ones that it has applied. */
import type { Cluster } from "../../shared/model/cluster.js";
import type { TickTiming } from "./core/member-state.js";
import { DEFAULT_TICKS } from "./raft-options.js";
import { type CompactionSettings, DEFAULT_COMPACTION } from "./snapshots/compactor.js";

/**
 * A large cluster gets a longer election timeout: the leader's pauses grow with its state and its
 * sessions, and after a needless election all agents must connect again. 5,000 nodes add 2.5 s,
 * and a million tasks 5 s: with these, a busy leader has stalled for 4 s on shared cores.
 */
const PER_ELECTION_TICK = { tasks: 10_000, nodes: 100 };

/** The defaults if there is no cluster yet, or its values are invalid. */
export function tickTimingOf(
  cluster: Cluster | undefined,
  size: typeof PER_ELECTION_TICK,
): TickTiming {
  const { ElectionTick: electionTicks = 0, HeartbeatTick: heartbeatTicks = 0 } =
    cluster?.spec.Raft ?? {};
  const isValid = heartbeatTicks > 0 && electionTicks > heartbeatTicks;
  const timing = isValid ? { electionTicks, heartbeatTicks } : DEFAULT_TICKS;
  const added = Math.floor(
    size.tasks / PER_ELECTION_TICK.tasks + size.nodes / PER_ELECTION_TICK.nodes,
  );
  return { ...timing, electionTicks: timing.electionTicks + added };
}

export function compactionOf(cluster: Cluster | undefined): CompactionSettings {
  const raft = cluster?.spec.Raft;
  return {
    snapshotInterval: raft?.SnapshotInterval ?? DEFAULT_COMPACTION.snapshotInterval,
    logEntriesForSlowFollowers:
      raft?.LogEntriesForSlowFollowers ?? DEFAULT_COMPACTION.logEntriesForSlowFollowers,
    additionalSnapshots: raft?.KeepOldSnapshots ?? 0,
  };
}
