/**
 * The planner of a handover, in which a host that is about to be terminated passes its volumes to
 * one successor. A set with a standby goes there instead, which takes seconds. A group of volumes that cannot move does not keep the other groups on the host.
 */
import { nodeHostname } from "../../../../shared/model/node.js";
import type { AwaitedMove, HandoverState } from "../../../../shared/records/node-operations.js";
import type { OperationFacts } from "../../../../shared/records/operation.js";
import { runningOperations } from "../../../leader/operations/core/read-operations.js";
import { showAndWait } from "../../../leader/operations/core/record-step.js";
import { fail } from "../../../leader/operations/core/step.js";
import { backupLogOf } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { allSets } from "../../../scheduling/volumes/core/lookup/standby-sets.js";
import type { StoreView } from "../../../store/core/view.js";
import { homeOf, volumeOf } from "../../volumes/operations/core/copies.js";
import { makeWay, obstacleOf } from "../../volumes/operations/core/due-backups/make-way.js";
import { switchoverMove, switchoverOf } from "../../volumes/operations/core/standbys/switchover.js";
import { liveStandbyOf } from "../../volumes/operations/core/steps/standby-moment.js";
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
    if (move === undefined) return endMove(view, handover, awaitedMove);
    const row = moveRow(operation.Subject, awaitedMove, move);
    return showAndWait(facts, [row], { kind: "wait", name: "move" });
  }
  const successor =
    view.node(handover.successorId) ??
    fail("the node that was to get the volumes has been removed");
  const key = handover.remaining.find(
    (remaining) => homeOf(view, volumeOf(view, remaining))?.id !== successor.id,
  );
  if (key !== undefined) {
    const begun = beginSwitch(input, key) ?? beginMove(input, key, successor, "only");
    return typeof begun === "string" ? endGroups(view, handover, [key], begun) : begun;
  }
  if (handover.failures.length > 0) fail(handover.failures.join("\n"));
  const others = allSets(view).length > 0 ? ", or to their standbys" : "";
  const message = `${operation.Subject}: the volumes have moved to ${nodeHostname(successor)}${others}`;
  return { kind: "change", ending: { state: "succeeded", message } };
}

/** Undefined unless the set can go to its standby now. A standby that hands over too is left out. */
function beginSwitch(input: DrainInput, key: string): DrainStep | undefined {
  const { view } = input;
  const volume = volumeOf(view, key);
  const standby = liveStandbyOf(view, volume);
  if (standby === undefined || homeOf(view, volume) === undefined) return undefined;
  const leaving = runningOperations(view, "handover").map(({ operation }) => operation.Subject);
  if (leaving.includes(nodeHostname(standby))) return undefined;
  const { target, volumes = [] } = switchoverOf(view, volume, []) ?? {};
  if (target?.id !== standby.id) return undefined;
  if (obstacleOf(view, volumes) !== undefined) return undefined;
  const madeWay = makeWay(view, volumes);
  const move = switchoverMove(input, volumes, target);
  const awaitedMove = { id: move.id, key, to: nodeHostname(target) };
  return { kind: "change", name: "move", madeWay, move, facts: { awaitedMove } };
}

function endMove(view: StoreView, handover: HandoverState, move: AwaitedMove): DrainStep {
  const moved = handover.remaining.filter((key) =>
    backupLogOf(view, key).history.some(({ id }) => id === move.id),
  );
  return endGroups(view, handover, [move.key, ...moved], failureOfMove(view, move));
}

function endGroups(
  view: StoreView,
  before: HandoverState,
  keys: readonly string[],
  failure: string | undefined,
): DrainStep {
  const ended = [...keys, ...keys.flatMap((key) => groupOf(view, key)).map(({ key }) => key)];
  const handover = {
    ...before,
    remaining: before.remaining.filter((remaining) => !ended.includes(remaining)),
    failures: failure === undefined ? before.failures : [...before.failures, failure],
  };
  return { kind: "change", facts: { awaitedMove: undefined, handover }, rows: [] };
}
