/** The steps that change an operation's own record, for planners without effects. */
import type { OperationRow } from "../../../../shared/docker-api/operation.js";
import { ClusterError } from "../../../../shared/errors/cluster-error.js";
import { canonicalText } from "../../../../shared/model/stable-hash.js";
import type { OperationFacts } from "../../../../shared/records/operation.js";
import type { Ending, Progress } from "./progress.js";
import { checkEpoch, findOperation } from "./read-operations.js";
import { checkNotRefused, type PlanningInput, type Step, type WaitStep } from "./step.js";

export interface RecordWrites extends Progress {
  /** The facts to change. The value undefined removes a fact. */
  readonly facts?: { readonly [Name in keyof OperationFacts]?: OperationFacts[Name] | undefined };
  readonly ending?: Ending;
}

/**
 * Plans a running operation. A `ClusterError`, a refused change and a restore of the cluster fail
 * it.
 */
export function planRunning<Planned>(
  input: PlanningInput,
  id: string,
  plan: (facts: OperationFacts) => Planned,
): Planned | Step<RecordWrites> | undefined {
  const facts = findOperation(input.view, id);
  if (facts?.operation.State !== "running") return undefined;
  try {
    checkEpoch(input.view, facts);
    checkNotRefused(input);
    return plan(facts);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return { kind: "change", ending: { state: "failed", message: error.message } };
  }
}

/** Stores the rows if they have changed, and then waits. */
export function showAndWait(
  { operation }: OperationFacts,
  rows: readonly OperationRow[],
  wait: WaitStep,
): Step<RecordWrites> {
  return canonicalText(rows) === canonicalText(operation.Rows) ? wait : { kind: "change", rows };
}
