/**
 * The planner of a drain that takes volumes along. The volumes move first, because their tasks run
 * during most of a move. The last step drains the nodes, and the orchestrator then moves the
 * remaining tasks.
 */
import { MINUTE_NS, NS_PER_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type { DrainRequest } from "../../../../shared/docker-api/maintenance.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import type { AwaitedMove } from "../../../../shared/records/node-operations.js";
import type { OperationFacts } from "../../../../shared/records/operation.js";
import { showAndWait } from "../../../leader/operations/core/record-step.js";
import { fail, type WaitStep, waitUpTo } from "../../../leader/operations/core/step.js";
import { planDrain } from "./drain-change.js";
import { drainedVolumes } from "./drained-volumes.js";
import {
  beginMove,
  describeLeftMove,
  type DrainInput,
  type DrainStep,
  failureOfMove,
  moveRow,
  runningMove,
} from "./moves.js";

const DEFAULT_STEP_TIMEOUT_NS = 30 * MINUTE_NS;
/**
 * A waiting drain is planned again at this interval. Any commit may unblock it, but a plan is too
 * expensive for that, because it reads all volumes.
 */
const REPLAN_MS = 2 * SECOND_MS;

type DrainFacts = OperationFacts & { readonly drain: DrainRequest };

/** @throws FailedPreconditionError the drain has failed */
export function nextDrainStep(input: DrainInput, facts: DrainFacts): DrainStep {
  const { awaitedMove, drain, operation } = facts;
  if (awaitedMove !== undefined) return awaitMove(input, facts, awaitedMove);
  const nodeOf = (id: string): Node =>
    input.view.node(id as NodeId) ?? fail(`the node ${id} has been removed`);
  const nodes = drain.Nodes.map(nodeOf);
  // Each move takes room, so the next one is planned only now.
  const { moves, refusals } = drainedVolumes(input.view, nodes, drain);
  if (refusals[0] !== undefined) return waitWhileBlocked(input, facts, refusals[0]);
  if (moves[0] !== undefined) {
    const begun = beginMove(input, moves[0].Keys[0] ?? "", nodeOf(moves[0].ToID), "any");
    return typeof begun === "string" ? waitWhileBlocked(input, facts, begun) : begun;
  }
  const message = `${operation.Subject}: the volumes have moved, and the drain has begun`;
  return {
    kind: "change",
    name: "drain",
    changes: nodes.map((node) => planDrain(node, drain, input.atMs)),
    ending: { state: "succeeded", message },
  };
}

function awaitMove(input: DrainInput, facts: DrainFacts, awaited: AwaitedMove): DrainStep {
  const { Subject } = facts.operation;
  const move = runningMove(input.view, awaited);
  if (move === undefined) {
    const failure = failureOfMove(input.view, awaited);
    if (failure !== undefined) fail(failure);
    const log = [{ Text: `${Subject}: the volume ${awaited.key} has moved to ${awaited.to}` }];
    return { kind: "change", facts: { awaitedMove: undefined }, log, rows: [] };
  }
  const target = input.view.node(move.nodeId);
  if (target && nodeHostname(target) !== awaited.to)
    return { kind: "change", facts: { awaitedMove: { ...awaited, to: nodeHostname(target) } } };
  // A repeated request may add the override while the move waits.
  if (facts.drain.IgnoreMinAvailable && !move.ignoresMinimum)
    return { kind: "change", name: "override", move: { ...move, ignoresMinimum: true } };
  const wait = limitedWait(input, facts, move.id, `${move.step}\n${describeLeftMove(awaited)}`);
  return showAndWait(facts, [moveRow(Subject, awaited, move)], wait);
}

function waitWhileBlocked(input: DrainInput, facts: DrainFacts, reason: string): DrainStep {
  const row = { Name: facts.operation.Subject, Text: `waiting: ${reason.split("\n")[0] ?? ""}` };
  return showAndWait(facts, [row], limitedWait(input, facts, "blocked", reason));
}

function limitedWait(
  input: DrainInput,
  { drain, operation }: DrainFacts,
  name: string,
  reason: string,
): WaitStep {
  const limitMs = (drain.StepTimeout ?? DEFAULT_STEP_TIMEOUT_NS) / NS_PER_MS;
  const wait = waitUpTo(input, name, limitMs);
  if (wait === undefined)
    fail(`${operation.Subject}: gave up after ${limitMs / SECOND_MS} s: ${reason}`);
  return { ...wait, wakeInMs: Math.min(wait.wakeInMs ?? REPLAN_MS, REPLAN_MS) };
}
