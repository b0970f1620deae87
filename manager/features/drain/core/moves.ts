/** Begins the move of a group of volumes for a drain or a handover, and follows it. */
import type { OperationRow } from "../../../../shared/docker-api/operation.js";
import { ClusterError } from "../../../../shared/errors/cluster-error.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import type { AwaitedMove } from "../../../../shared/records/node-operations.js";
import type { Move } from "../../../../shared/records/volume-operation.js";
import type { RecordWrites } from "../../../leader/operations/core/record-step.js";
import type { PlanningInput, Step } from "../../../leader/operations/core/step.js";
import { operationOf } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { Change } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { initialFields, previewOperation } from "../../volumes/operations/core/request.js";
import type { Writes } from "../../volumes/operations/core/step.js";
import { endedOperations } from "../../volumes/records/core/ended-operations.js";

export interface DrainInput extends PlanningInput {
  readonly newId: () => string;
}

export interface DrainWrites extends RecordWrites {
  readonly move?: Move;
  /** Ends the operations that make way for `move`. */
  readonly madeWay?: Writes;
  readonly changes?: readonly Change[];
}

export type DrainStep = Step<DrainWrites>;

/**
 * Begins the move of a volume's group, or follows a move to the same node that is already running.
 * @param choice `any`: another node takes the volume if the target has no room for it
 * @returns the step, or why the move cannot begin now
 */
export function beginMove(
  input: DrainInput,
  key: string,
  target: Node,
  choice: "any" | "only",
): DrainStep | string {
  const running = operationOf(input.view, key);
  const isBegun = running?.operation === "move" && running.nodeId === target.id;
  try {
    const move = isBegun
      ? running
      : { ...newMove(input, key, target), ...(choice === "any" && { mayChangeNode: true }) };
    const awaitedMove = { id: move.id, key, to: nodeHostname(target) };
    return { kind: "change", name: "move", move, facts: { awaitedMove } };
  } catch (error) {
    if (error instanceof ClusterError) return error.message;
    throw error;
  }
}

export function runningMove(view: StoreView, { id }: AwaitedMove): Move | undefined {
  const running = findRecord(view, "volume-operation", id)?.facts;
  return running?.operation === "move" ? running : undefined;
}

/** @returns undefined if the ended move has succeeded */
export function failureOfMove(view: StoreView, { id, key, to }: AwaitedMove): string | undefined {
  const ended = endedOperations(view).find((operation) => operation.id === id);
  if (ended?.result === "completed") return undefined;
  return `the move of the volume ${key} to ${to} has failed: ${ended?.message ?? "its result is not known"}`;
}

export function moveRow(
  name: string,
  { key, to }: AwaitedMove,
  { progress, step }: Move,
): OperationRow {
  return {
    Name: name,
    Text: `moving the volume ${key} to ${to}: ${step}`,
    ...(progress && { Progress: { Bytes: progress.bytes, TotalBytes: progress.totalBytes } }),
  };
}

/** A move has a record of its own, and may be in the middle of stopping its service. */
export function describeLeftMove({ key }: AwaitedMove): string {
  return `The move goes on. To end it: skep volume cancel ${key}`;
}

function newMove(input: DrainInput, key: string, target: Node): Move {
  const request = { operation: "move", nodeId: target.id, mayStop: true } as const;
  const { volumes } = previewOperation(input.view, { ...request, volumes: [key] });
  return { ...request, volumes, by: "user", named: [key], ...initialFields(input) };
}
