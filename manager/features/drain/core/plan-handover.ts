/**
 * The planner of a handover, in which a host that is about to be terminated passes its volumes to
 * one successor. A group of volumes that cannot move does not keep the other groups on the host.
 */
import { nodeHostname } from "../../../../shared/model/node.js";
import type { HandoverState } from "../../../../shared/records/node-operations.js";
import type { OperationFacts } from "../../../../shared/records/operation.js";
import { showAndWait } from "../../../leader/operations/core/record-step.js";
import { fail } from "../../../leader/operations/core/step.js";
import type { StoreView } from "../../../store/core/view.js";
import { homeOf, volumeOf } from "../../volumes/operations/core/copies.js";
import { groupOf } from "../../volumes/records/core/volume-group.js";
import {
  beginMove,
  type DrainInput,
  type DrainStep,
  failureOfMove,
  moveRow,
  runningMove,
} from "./moves.js";

/** @throws FailedPreconditionError the handover has failed */
export function nextHandoverStep(
  input: DrainInput,
  facts: OperationFacts,
  handover: HandoverState,
): DrainStep {
  const { view } = input;
  const { awaitedMove, operation } = facts;
  if (awaitedMove !== undefined) {
    const move = runningMove(view, awaitedMove);
    if (move === undefined)
      return endGroup(view, handover, awaitedMove.key, failureOfMove(view, awaitedMove));
    const row = moveRow(operation.Subject, awaitedMove, move);
    return showAndWait(facts, [row], { kind: "wait", name: "move" });
  }
  const successor = view.node(handover.successorId) ?? fail("the successor has been removed");
  const key = handover.remaining.find(
    (remaining) => homeOf(view, volumeOf(view, remaining))?.id !== successor.id,
  );
  if (key !== undefined) {
    const begun = beginMove(input, key, successor, "only");
    return typeof begun === "string" ? endGroup(view, handover, key, begun) : begun;
  }
  if (handover.failures.length > 0) fail(handover.failures.join("\n"));
  const message = `${operation.Subject}: the volumes have moved to ${nodeHostname(successor)}`;
  return { kind: "change", ending: { state: "succeeded", message } };
}

function endGroup(
  view: StoreView,
  before: HandoverState,
  key: string,
  failure: string | undefined,
): DrainStep {
  const ended = [key, ...groupOf(view, key).map((volume) => volume.key)];
  const handover = {
    ...before,
    remaining: before.remaining.filter((remaining) => !ended.includes(remaining)),
    failures: failure === undefined ? before.failures : [...before.failures, failure],
  };
  return { kind: "change", facts: { awaitedMove: undefined, handover }, rows: [] };
}
