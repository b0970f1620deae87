/** Runs the dry runs that requests ask for, on a state that has every acknowledged write. */
import { type ApiContext, readCommitted } from "../../../api/api-context.js";
import { dryRunnerOn, type RunDryRun } from "../deployments/plan/dry-runner.js";

export function dryRunner(context: ApiContext): RunDryRun {
  return dryRunnerOn(context, () => readCommitted(context, (_view, manager) => manager));
}
