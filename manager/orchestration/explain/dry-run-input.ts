/** Connects explanations and dry runs, which are pure, to a running manager. */
import type { Clock } from "../../../shared/ports/clock.js";
import type { StoreReader } from "../../store/store-access.js";
import type { LeaderObservations } from "../orchestrator/core/leader-observations.js";
import type { OrchestrationFeature } from "../orchestrator/core/orchestration-feature.js";
import type { ExplainContext } from "./core/explain-service.js";

export interface DryRunContext {
  readonly clock: Clock;
  readonly features: readonly OrchestrationFeature[];
}

/** The parts of a manager that a dry run reads. */
export interface DryRunSource {
  readonly store: StoreReader;
  /** The state that the leader keeps in memory only. */
  readonly observations: LeaderObservations;
}

export function dryRunInput(
  { clock, features }: DryRunContext,
  { store, observations }: DryRunSource,
): ExplainContext {
  return {
    copyState: () => store.fork(),
    // With a fraction, a wait of 5 s can fall short by a rounding error, and the plan would show 5.1 s.
    time: { nowMs: Math.ceil(clock.nowMs()), atMs: clock.wallMs() },
    features,
    observations,
  };
}
