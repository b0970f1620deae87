/** Chooses the planner of an operation that moves the volumes of whole nodes. */
import { planRunning } from "../../../leader/operations/core/record-step.js";
import { fail } from "../../../leader/operations/core/step.js";
import { describeLeftMove, type DrainInput, type DrainStep } from "./moves.js";
import { nextDrainStep } from "./plan-drain.js";
import { nextHandoverStep } from "./plan-handover.js";

export function nextStep(input: DrainInput, id: string): DrainStep | undefined {
  return planRunning(input, id, (facts): DrainStep => {
    const { awaitedMove, drain, handover, operation } = facts;
    if (operation.IsCancelled) {
      const lines = [`The ${operation.Kind} of ${operation.Subject} was cancelled.`];
      if (awaitedMove !== undefined) lines.push(describeLeftMove(awaitedMove));
      return { kind: "change", ending: { state: "cancelled", message: lines.join("\n") } };
    }
    if (drain !== undefined) return nextDrainStep(input, { ...facts, drain });
    return nextHandoverStep(input, facts, handover ?? fail("the operation has no state"));
  });
}
