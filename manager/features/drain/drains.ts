/** Begins drains that take volumes along and handovers, and connects their planner to the keeper of operations. */
import type { DrainRequest } from "../../../shared/docker-api/maintenance.js";
import type { OperationUser } from "../../../shared/docker-api/operation.js";
import { InvalidArgumentError, NotFoundError } from "../../../shared/errors/cluster-error.js";
import { newId } from "../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../shared/model/node.js";
import type { Random } from "../../../shared/ports/random.js";
import type { LeaderLoop, LoopContext } from "../../leader/loops/loop.js";
import {
  changedOperations,
  runningOperations,
} from "../../leader/operations/core/read-operations.js";
import { fail } from "../../leader/operations/core/step.js";
import { OperationKeeper } from "../../leader/operations/operation-keeper.js";
import type { CheckWrites, OperationKind } from "../../leader/operations/operation-kind.js";
import {
  beginOperation,
  finishStep,
  updateOperation,
} from "../../leader/operations/operation-records.js";
import { findVolume } from "../../scheduling/volumes/core/lookup/read-volumes.js";
import { recordChange } from "../../store/records/core/read-records.js";
import type { Transaction } from "../../store/store-access.js";
import { storeOperation } from "../volumes/operations/requests.js";
import { write } from "../volumes/operations/write-step.js";
import type { DrainWrites } from "./core/moves.js";
import { nextStep } from "./core/planner.js";

export const DRAIN_KINDS = { drain: "admin", handover: "admin" } as const;
const KINDS = Object.keys(DRAIN_KINDS);

interface Origin {
  readonly id: string;
  readonly by: OperationUser;
}

/**
 * A running drain of the same nodes goes on with the new options.
 * @returns the id of the operation
 * @throws InvalidArgumentError, FailedPreconditionError
 */
export function beginDrain(
  tx: Transaction,
  origin: Origin,
  nodes: readonly Node[],
  options: Omit<DrainRequest, "Nodes">,
): string {
  if (nodes.length === 0) throw new InvalidArgumentError("a drain needs at least one node");
  const ids: string[] = nodes.map(({ id }) => id).sort();
  const drain = { ...options, Nodes: ids };
  const running = runningOperations(tx.view, "drain").find((other) =>
    other.drain?.Nodes.some((id) => ids.includes(id)),
  );
  if (running === undefined) {
    const subject = nodes.map((node) => nodeHostname(node)).join(", ");
    return beginOperation(tx, { ...origin, kind: "drain", subject, drain }).ID;
  }
  const { ID, Subject } = running.operation;
  if (running.drain?.Nodes.join() !== ids.join())
    fail(
      `a drain of ${Subject} is running: wait for it, or end it with \`skep operation cancel ${ID}\``,
    );
  updateOperation(tx, ID, { drain });
  return ID;
}

/**
 * @returns the id of the operation, which may be a handover that was running already
 * @throws InvalidArgumentError, NotFoundError, FailedPreconditionError
 */
export function beginHandover(
  tx: Transaction,
  origin: Origin,
  {
    keys,
    node,
    successor,
  }: { readonly node: Node; readonly successor: Node; readonly keys: string[] },
): string {
  const subject = nodeHostname(node);
  if (node.id === successor.id)
    throw new InvalidArgumentError(`${subject} cannot hand its volumes over to itself`);
  const unknown = keys.find((key) => findVolume(tx.view, key) === undefined);
  if (unknown !== undefined) throw new NotFoundError("volume", unknown);
  const running = runningOperations(tx.view, "handover").find(
    ({ operation }) => operation.Subject === subject,
  );
  if (running === undefined) {
    const handover = { successorId: successor.id, remaining: keys, failures: [] };
    return beginOperation(tx, { ...origin, kind: "handover", subject, handover }).ID;
  }
  const { ID } = running.operation;
  if (running.handover?.successorId !== successor.id)
    fail(
      `${subject} hands over to another node: wait for that, or end it with \`skep operation cancel ${ID}\``,
    );
  return ID;
}

export function drainKeeper(
  options: LoopContext & { readonly random: Random; readonly checkWrites: CheckWrites },
): LeaderLoop {
  const kind: OperationKind<DrainWrites> = {
    name: "drains",
    allSubjects: (view) => runningOperations(view, ...KINDS).map(({ operation }) => operation.ID),
    affectedSubjects: (_view, event) =>
      recordChange(event)?.kind === "volume-operation"
        ? ["all"]
        : changedOperations(event, ...KINDS),
    followsEveryCommit: () => false,
    plan: (input, id) => nextStep({ ...input, newId: () => newId(options.random) }, id),
    write(tx, step, id) {
      if (step.madeWay !== undefined) write(tx, step.madeWay);
      if (step.move !== undefined) storeOperation(tx, step.move);
      for (const change of step.changes ?? []) tx.apply(change);
      finishStep(tx, id, step, options.checkWrites);
    },
  };
  return new OperationKeeper(kind, options);
}
