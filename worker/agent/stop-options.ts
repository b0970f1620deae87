/** How the engine stops a task. */
import { NS_PER_MS } from "../../shared/core/time.js";
import type { StopOptions } from "../engine/engine.js";
import type { Assignment } from "./core/apply-assignments.js";

/** Docker's default where the spec sets none. */
const DEFAULT_GRACE_MS = 10_000;

/**
 * Stop signal and grace period of the task's spec, or Docker's defaults.
 * @param withinMs upper limit for a task that already runs on another node. Not applied to a spec
 *   that asks for more than Docker's default grace period.
 */
export function stopOptionsOf(assignment: Assignment | undefined, withinMs?: number): StopOptions {
  const { StopSignal, StopGracePeriod } = assignment?.template?.template.ContainerSpec ?? {};
  const specifiedMs =
    StopGracePeriod === undefined ? DEFAULT_GRACE_MS : StopGracePeriod / NS_PER_MS;
  const graceMs =
    withinMs !== undefined && specifiedMs <= DEFAULT_GRACE_MS
      ? Math.min(specifiedMs, withinMs)
      : specifiedMs;
  return StopSignal === undefined || StopSignal === ""
    ? { graceMs }
    : { graceMs, stopSignal: StopSignal };
}
