/**
 * Recent task failures of one revision per node. A node on which tasks fail repeatedly (a broken
 * disk, a missing device) is avoided for a while.
 */
import { MINUTE_NS, NS_PER_MS } from "../../../shared/core/time.js";
import type { Cluster } from "../../../shared/model/cluster.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { Task } from "../../../shared/model/task.js";
import { shouldRun } from "../../../shared/model/task-state.js";

/** SwarmKit's values. */
const FAILURES_AVOIDED = 5;
const DEFAULT_AVOIDANCE = { Failures: FAILURES_AVOIDED, Within: 5 * MINUTE_NS };
/** Upper bound of the configurable failure count. */
export const FAILURES_COUNTED_MAX = 100;

export interface AvoidanceSettings {
  /** 0: no node is avoided. */
  readonly failures: number;
  readonly withinMs: number;
}

export function avoidanceSettings(cluster: Cluster | undefined): AvoidanceSettings {
  const config = { ...DEFAULT_AVOIDANCE, ...cluster?.spec.Orchestration?.NodeAvoidance };
  return { failures: config.Failures, withinMs: config.Within / NS_PER_MS };
}

export class FailureLog {
  /** Times of the latest failures per node (wall clock, ms). */
  readonly #failures = new Map<NodeId, readonly number[]>();
  #nodeOfFailedAddressRun: NodeId | undefined;

  /**
   * An address job may have failed because of its host's connection to the internet, so its very
   * next attempt prefers another node.
   */
  observeAddressRun({ desired, nodeId, status }: Task): void {
    if (!shouldRun(desired) && status.state !== "complete") this.#nodeOfFailedAddressRun = nodeId;
  }

  /** Ignores tasks that were stopped or completed. */
  record({ nodeId, status, updatedAtMs }: Task): void {
    if (nodeId === undefined) return;
    if (status.state !== "failed" && status.state !== "rejected") return;
    const earlier = this.#failures.get(nodeId) ?? [];
    const times = [...earlier, updatedAtMs].sort((a, b) => a - b);
    this.#failures.set(nodeId, times.slice(-FAILURES_COUNTED_MAX));
  }

  /** @param wallMs current wall clock */
  avoided(
    wallMs: number,
    { failures, withinMs }: AvoidanceSettings = avoidanceSettings(undefined),
  ): ReadonlySet<NodeId> {
    const avoided = new Set<NodeId>();
    if (failures > 0 && this.#nodeOfFailedAddressRun !== undefined)
      avoided.add(this.#nodeOfFailedAddressRun);
    for (const [nodeId, times] of this.#failures) {
      const recent = times.filter((timeMs) => timeMs > wallMs - withinMs);
      if (failures > 0 && recent.length >= failures) avoided.add(nodeId);
    }
    return avoided;
  }
}
