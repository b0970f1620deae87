/** Runs the dry runs of whole stacks without holding up the manager. */
import { Limiter } from "../../../shared/async/limiter.js";
import { runAtOnce, type Steps } from "../../../shared/core/steps.js";
import type { ExplainContext } from "../../orchestration/explain/core/explain-service.js";
import { copyState } from "../../store/core/copy-state.js";
import { Head } from "../../store/core/head.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { dryRunInput } from "../explain/explain-routes.js";
import { runInSlices } from "../run-in-slices.js";

/** A small stack is planned at once, because a copy of a large state would take longer than the plan. */
const OBJECTS_AT_ONCE = 50;

type RunDryRun = <T>(
  plan: (input: ExplainContext) => Steps<T>,
  objects: number,
  signal: AbortSignal,
) => Promise<T>;

export function dryRunner(context: ApiContext): RunDryRun {
  const { clock } = context;
  // Each large plan has its own indexes of the state.
  const oneAtATime = new Limiter(1);
  return async (plan, objects, signal) => {
    const manager = await readCommitted(context, (_view, current) => current);
    if (objects <= OBJECTS_AT_ONCE) return runAtOnce(plan(dryRunInput(context, manager)));
    return await oneAtATime.run(async () => {
      const state = await runInSlices(copyState(manager.store.committed), clock, signal);
      const input = { ...dryRunInput(context, manager), copyState: (): Head => new Head(state) };
      return await runInSlices(plan(input), clock, signal);
    }, signal);
  };
}
