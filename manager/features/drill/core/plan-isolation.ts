/**
 * Decides whether a live drill may isolate a node. A label of the node says when its isolation ends. Every leader
 * refuses a second drill until then, and nothing must be cleaned up after a crash.
 */
import { MINUTE_MS, NS_PER_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type { IsolationRequest } from "../../../../shared/docker-api/drill.js";
import type { RaftMemberReport } from "../../../../shared/docker-api/raft-report.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../../shared/errors/cluster-error.js";
import { formatTime } from "../../../../shared/model/format-time.js";
import { ISOLATION_DELAY_MS, ISOLATION_MS } from "../../../../shared/model/isolation.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import { someOf } from "../../../../shared/model/verdict.js";
import { minimumViolations } from "../../../orchestration/orchestrator/core/availability.js";
import { allVolumes, policyOf } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy, hasStandby } from "../../../scheduling/volumes/core/model/volume-state.js";
import type { Change } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { quorumWithout } from "./predict-loss.js";

const DRILL_LABEL = "skep.drill.until";
/** The label is written before the agent is asked, which may take a few seconds. */
const MARGIN_MS = 5 * SECOND_MS;
/** A node that has failed several times stays down for up to a minute after its return. */
const RETURN_MS = MINUTE_MS + MARGIN_MS;

export interface IsolationFacts {
  readonly members: readonly RaftMemberReport[];
  readonly atMs: number;
}

/** @throws InvalidArgumentError, FailedPreconditionError */
export function planIsolation(
  view: StoreView,
  node: Node,
  { AllowTakeover = false, Duration, IgnoreMinAvailable = false }: IsolationRequest,
  { atMs, members }: IsolationFacts,
): Change {
  const durationMs = Duration / NS_PER_MS;
  const { max, min } = ISOLATION_MS;
  if (durationMs < min || durationMs > max)
    throw new InvalidArgumentError(
      `a drill must last from ${min / SECOND_MS} seconds to ${max / MINUTE_MS} minutes`,
    );
  const refusalReason =
    otherDrill(view, atMs) ??
    harmToCluster(view, node, members) ??
    earlyRecovery(view, node, durationMs) ??
    (AllowTakeover ? undefined : takeover(view, node)) ??
    (IgnoreMinAvailable ? undefined : belowMinimum(view, node));
  if (refusalReason !== undefined)
    throw new FailedPreconditionError(`cannot isolate ${nodeHostname(node)}: ${refusalReason}`);
  const until = formatTime(atMs + ISOLATION_DELAY_MS + durationMs + MARGIN_MS);
  const Labels = { ...node.spec.Labels, [DRILL_LABEL]: until };
  return { kind: "update-node", nodeId: node.id, spec: { ...node.spec, Labels } };
}

/** Removes the label again, after the node's agent has refused the isolation. */
export function cancelIsolation({ id: nodeId, spec }: Node): Change {
  const { [DRILL_LABEL]: _until, ...Labels } = spec.Labels ?? {};
  return { kind: "update-node", nodeId, spec: { ...spec, Labels } };
}

function otherDrill(view: StoreView, atMs: number): string | undefined {
  const untilOf = ({ spec }: Node): string => spec.Labels?.[DRILL_LABEL] ?? "";
  const other = view.nodes().find((node) => Date.parse(untilOf(node)) > atMs);
  if (other === undefined) return undefined;
  const seconds = Math.ceil((Date.parse(untilOf(other)) - atMs) / SECOND_MS);
  return `the drill of ${nodeHostname(other)} lasts for ${seconds} s more (its label ${DRILL_LABEL})`;
}

function harmToCluster(
  view: StoreView,
  node: Node,
  members: readonly RaftMemberReport[],
): string | undefined {
  const { address, state } = node.status;
  if (state !== "ready") return `it is ${state}`;
  const { Left, Needed, Total } = quorumWithout(members, [node]);
  if (Left < Needed)
    return `the managers would lose their quorum: ${Left} of ${Total} would be left, and they need ${Needed}`;
  const sameAddress = view
    .nodes()
    .find(
      ({ id, status }) => id !== node.id && status.state !== "down" && status.address === address,
    );
  return (
    sameAddress && `${nodeHostname(sameAddress)} has the same address, and may be cut off with it`
  );
}

function belowMinimum(view: StoreView, node: Node): string | undefined {
  const obstacles = minimumViolations(view, view.tasksOfNode(node.id));
  if (obstacles.length === 0) return undefined;
  return `${obstacles.join("; ")}, including those of this node. Use --ignore-min-available to accept the outage`;
}

/** A takeover is real, and so is its loss of writes. */
function takeover(view: StoreView, node: Node): string | undefined {
  const keys = allVolumes(view)
    .filter((volume) => hasStandby(view, volume) && currentCopy(volume)?.nodeId === node.id)
    .map(({ key }) => key);
  if (keys.length === 0) return undefined;
  return `the standby of ${someOf(keys)} would really take over, without the last seconds of writes, which stay in a kept copy. Use --allow-takeover to accept that`;
}

/** A recovery gives up all that was written since the last backup, which no drill may cause. */
function earlyRecovery(view: StoreView, node: Node, durationMs: number): string | undefined {
  for (const volume of allVolumes(view)) {
    const { recoverAfterMs = Infinity } = policyOf(view, volume.key)?.policy ?? {};
    if (recoverAfterMs >= durationMs + RETURN_MS) continue;
    if (currentCopy(volume)?.nodeId === node.id)
      return `the volume ${volume.key} might be replaced by its last backup: its recover_after is ${recoverAfterMs / SECOND_MS} s, and must exceed the drill by ${RETURN_MS / SECOND_MS} s`;
  }
  return undefined;
}
