/** A move that a deployment has begun commits only after the deployment has written the specs for the new node. */
import type { Replacement } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { change, type Run, type Step } from "../step.js";

/** Call it once the hold is sealed. Until the specs are written, a failure lets the former tasks start again. */
export function untilDeployed({ operation }: Run<Replacement>): Step | undefined {
  if (operation.operation !== "move") return undefined;
  const { awaitedBy, stop } = operation;
  if (awaitedBy === undefined || stop === undefined) return undefined;
  if (stop.isSealed === true) return { kind: "wait", name: "deployment" };
  return change({ operation: { ...operation, stop: { ...stop, isSealed: true } } });
}
