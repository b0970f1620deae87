/** Proves that a primary is alive. The state calls a silent node ready for some seconds. */
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import type { Node } from "../../../../../../shared/model/node.js";
import { waitUpTo } from "../../../../../leader/operations/core/step.js";
import { type Effect, retryUntilDone, type Step, type VolumePlanningInput } from "../step.js";

/** An answer counts for this long, which suffices to propose a change. */
const ANSWER_MS = SECOND_MS;
/** A node answers at once, so a question that takes this long is asked again. */
const QUESTION_LIMIT_MS = 10 * SECOND_MS;

/** Undefined just after the primary has answered. */
export function askPrimary(input: VolumePlanningInput, { id: nodeId }: Node): Step | undefined {
  const name = "ask the primary";
  const step = untilAnswered(input, name, { kind: "moments", nodeId });
  if (step?.kind !== "effect") return step;
  const limit = waitUpTo(input, name, QUESTION_LIMIT_MS);
  if (limit === undefined) return { kind: "wait", name: "no answer", wakeInMs: 1 };
  return { ...limit, ...step };
}

/** Undefined just after the effect has succeeded. */
export function untilAnswered(
  input: VolumePlanningInput,
  name: string,
  effect: Effect,
): Step | undefined {
  const result = input.results.get(name);
  if (result === undefined || result.error !== undefined)
    return retryUntilDone(input, name, effect);
  return input.nowMs - result.endedMs < ANSWER_MS ? undefined : { kind: "effect", name, effect };
}
