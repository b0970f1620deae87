/** Runs the dry runs of whole stacks without holding up the manager. */
import { Limiter } from "../../../../../shared/async/limiter.js";
import { runInSlices } from "../../../../../shared/async/run-in-slices.js";
import { runAtOnce, type Steps } from "../../../../../shared/core/steps.js";
import type { ExplainContext } from "../../../../orchestration/explain/core/explain-service.js";
import {
  type DryRunContext,
  dryRunInput,
  type DryRunSource,
} from "../../../../orchestration/explain/dry-run-input.js";
import { copyState } from "../../../../store/core/copy-state.js";
import { Head } from "../../../../store/core/head.js";

/** A small stack is planned at once, because a copy of a large state would take longer than the plan. */
const OBJECTS_AT_ONCE = 50;

export type RunDryRun = <T>(
  plan: (input: ExplainContext) => Steps<T>,
  objects: number,
  signal: AbortSignal,
) => Promise<T>;

export function dryRunnerOn(
  context: DryRunContext,
  findManager: () => Promise<DryRunSource>,
): RunDryRun {
  const { clock } = context;
  // Large plans take turns, because each holds its own indexes of the state in memory.
  const oneAtATime = new Limiter(1);
  return async (plan, objects, signal) => {
    const manager = await findManager();
    if (objects <= OBJECTS_AT_ONCE) return runAtOnce(plan(dryRunInput(context, manager)));
    return await oneAtATime.run(async () => {
      const state = await runInSlices(copyState(manager.store.committed), clock, signal);
      const input = { ...dryRunInput(context, manager), copyState: (): Head => new Head(state) };
      return await runInSlices(plan(input), clock, signal);
    }, signal);
  };
}
