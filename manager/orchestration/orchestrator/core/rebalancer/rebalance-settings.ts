/** The cluster's rebalance settings, converted from the spec. */
import { NS_PER_MS } from "../../../../../shared/core/time.js";
import type { RebalanceConfig } from "../../../../../shared/docker-api/swarm-spec.js";
import type { StoreView } from "../../../../store/core/view.js";

export interface RebalanceSettings {
  /** Whether the cluster rebalances automatically when nodes return, or only on request. */
  readonly when: NonNullable<RebalanceConfig["When"]>;
  /** Slots of a service that move at a time. */
  readonly parallelism: number;
  /**
   * How long a node must have been ready before an automatic rebalance moves tasks to it, and the
   * minimum time between automatic rebalances of a service.
   */
  readonly coolDownMs: number;
}

/** Used until the cluster object exists. */
const DEFAULTS = { When: "on-request", Parallelism: 1, CoolDown: 60_000 * NS_PER_MS } as const;

export function rebalanceSettings(view: StoreView): RebalanceSettings {
  const config = { ...DEFAULTS, ...view.cluster()?.spec.Orchestration?.Rebalance };
  return {
    when: config.When,
    parallelism: config.Parallelism,
    coolDownMs: config.CoolDown / NS_PER_MS,
  };
}
