/**
 * Moves a set away from its drained primary, whatever has drained that node. The orchestrator leaves the set's tasks running
 * meanwhile, so the services stop only for the last round.
 */
import { MINUTE_MS, SECOND_MS } from "../../../../../../shared/core/time.js";
import { ClusterError } from "../../../../../../shared/errors/cluster-error.js";
import { outlastsDrain } from "../../../../../../shared/model/backup.js";
import {
  drainDeadlineMs,
  type Node,
  nodeAvailability,
} from "../../../../../../shared/model/node.js";
import { holdsResources } from "../../../../../../shared/model/resources.js";
import { isRouter } from "../../../../../../shared/model/router.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import type { Move } from "../../../../../../shared/records/volume-operation.js";
import { runningOperations } from "../../../../../leader/operations/core/read-operations.js";
import { type WaitStep, waitUpTo } from "../../../../../leader/operations/core/step.js";
import {
  findVolume,
  operationOf,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { isCommitted } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import {
  awaitsSwitch,
  switchTargets,
} from "../../../../../scheduling/volumes/core/volume-switches.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { homeOf } from "../copies.js";
import { makeWay, obstacleOf } from "../due-backups/make-way.js";
import { chooseTarget } from "../nodes/choose-node.js";
import { initialFields } from "../request.js";
import { change, type Step, type VolumePlanningInput } from "../step.js";
import { withRestOfGroup } from "../steps/sources.js";
import { groupsOfSet } from "../steps/standby-moment.js";

/** The end of any task can make room, but the search for a node is too costly to repeat after each. */
const LATER: WaitStep = { kind: "wait", name: "switchover", wakeInMs: 2 * SECOND_MS };
/** A first failure is often that of a target which was drained too. Each further try may stop the services. */
const PAUSES_MS = { first: 2 * SECOND_MS, further: MINUTE_MS };
/** A long grace period or a minimum can keep another task on the node for much longer. */
const OTHER_TASKS_LIMIT_MS = 30 * SECOND_MS;

export type Switchover =
  | { readonly volumes: string[]; readonly target: Node }
  | { readonly volumes: string[]; readonly target?: undefined; readonly refusal: string };

export function planSwitchover(input: VolumePlanningInput, key: string): Step | undefined {
  const { atMs, view } = input;
  const volume = findVolume(view, key);
  const home = volume?.standby && homeOf(view, volume);
  if (!volume || !home || nodeAvailability(home) !== "drain") return undefined;
  const running = operationOf(view, key);
  // A repeated drain may add the override while the move waits for a minimum.
  const override = home.spec.DrainIgnoresMinAvailable === true && { ignoresMinimum: true };
  if (running?.operation === "move" && override && !running.ignoresMinimum && !isCommitted(running))
    return change({ operation: { ...running, ...override } });
  if (running?.operation === "move") return undefined;
  const switchover = switchoverOf(view, volume, []);
  if (switchover === undefined) return undefined;
  const { target, volumes } = switchover;
  if (target === undefined || isPaused(volume, atMs)) return LATER;
  if (obstacleOf(view, volumes) !== undefined) return LATER;
  if (awaitsOtherTasks(input, home)) return LATER;
  const operation = { ...switchoverMove(input, volumes, target), ...override };
  return change({ ...makeWay(view, volumes), operation });
}

/**
 * Where the volume's set goes when its primary is drained: to its standby, or else to another node with a pool.
 * @param leavingIds nodes that are about to be drained
 * @returns undefined if the set stays, as volumes without a standby do
 */
export function switchoverOf(
  view: StoreView,
  volume: Volume,
  leavingIds: readonly string[],
): Switchover | undefined {
  // The nodes of a drain with volumes stay active until these have moved.
  const draining = runningOperations(view, "drain").flatMap(({ drain }) => drain?.Nodes ?? []);
  const nodes = switchTargets(view, volume).filter(({ id }) => !leavingIds.includes(id));
  if (nodes.length === 0) return undefined;
  const volumes = groupsOfSet(view, volume.key).flatMap((group) => group.map(({ key }) => key));
  const intent = { operation: "move", by: "user", volumes } as const;
  const staying = nodes.filter(({ id }) => !draining.includes(id));
  const { nextNodeId, node: standby } = volume.standby ?? {};
  const choices = [
    staying.filter(({ id }) => id === standby?.id),
    staying.filter(({ id }) => id === nextNodeId),
    staying,
  ];
  let refusal = "";
  for (const among of choices) {
    try {
      const nodeId = chooseTarget(view, intent, among);
      withRestOfGroup(view, { ...intent, nodeId }, []);
      const target = view.node(nodeId);
      if (target !== undefined) return { volumes, target };
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      refusal = error.message;
    }
  }
  return { volumes, refusal };
}

export function switchoverMove(
  input: Pick<VolumePlanningInput, "atMs" | "newId" | "view">,
  volumes: string[],
  target: Node,
): Move {
  const request = { volumes, named: volumes, nodeId: target.id, mayStop: true };
  return { ...request, operation: "move", by: "user", ...initialFields(input) };
}

/**
 * The services are down while they switch, and the moves of other tasks would slow that down: they use the same engines and
 * processors. So the switchover comes last, unless the node has a deadline. A router only waits for its visitors to leave.
 */
function awaitsOtherTasks(input: VolumePlanningInput, home: Node): boolean {
  const { atMs, view } = input;
  if (drainDeadlineMs(home) !== undefined) return false;
  if (waitUpTo(input, LATER.name, OTHER_TASKS_LIMIT_MS) === undefined) return false;
  return view.tasksOfNode(home.id).some((task) => {
    const frame = view.service(task.serviceId)?.frame ?? {};
    const isLeaving = holdsResources(task) && !awaitsSwitch(view, task, atMs);
    return isLeaving && !isRouter(frame) && !outlastsDrain(frame);
  });
}

function isPaused({ backups }: Volume, atMs: number): boolean {
  const last = backups.history.find(({ operation }) => operation === "move");
  if (last?.result !== "failed") return false;
  const isFirst = last.lastingFromMs === undefined && last.reason !== "cancelled";
  return Math.abs(atMs - last.endedAtMs) < (isFirst ? PAUSES_MS.first : PAUSES_MS.further);
}
