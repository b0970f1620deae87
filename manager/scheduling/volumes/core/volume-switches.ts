/** Does a task go on running on a drained node, because its volumes are about to move to their standby? */
import { matchesNode, parseConstraints } from "../../../../shared/model/constraint.js";
import {
  drainDeadlineMs,
  isDown,
  type Node,
  nodeAvailability,
} from "../../../../shared/model/node.js";
import type { Task } from "../../../../shared/model/task.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import type { Volume } from "../../../../shared/records/volume.js";
import type { StoreView } from "../../../store/core/view.js";
import { operationOf } from "./lookup/read-volumes.js";
import { allSets, canHavePool, isPooled } from "./lookup/standby-sets.js";
import { usersOf, volumesOfSlot } from "./lookup/volume-users.js";
import { userOfTask } from "./model/mounts.js";
import { isCommitted } from "./model/operation-kinds.js";
import { nodesWithSnapshots } from "./model/snapshot-holders.js";
import { currentCopy } from "./model/volume-state.js";

/** The move stops the task, unless the drain's deadline comes first. */
export function awaitsSwitch(view: StoreView, task: Task, atMs: number): boolean {
  const node = task.nodeId && view.node(task.nodeId);
  if (node === undefined || !isDraining(node, atMs) || isTerminal(task.status.state)) return false;
  const user = userOfTask(view, task);
  const volumes = user ? volumesOfSlot(view, user.service, user.slot, task.revision) : [];
  return volumes.some(
    (volume) => currentCopy(volume)?.nodeId === node.id && switchTargets(view, volume).length > 0,
  );
}

/**
 * The nodes to which a drain of its primary may move the volume. Empty if the drain leaves it where it is. Only a volume that
 * has or has had a standby moves, because its services are then known to be able to run elsewhere.
 */
export function switchTargets(view: StoreView, volume: Volume): readonly Node[] {
  const copy = currentCopy(volume);
  if (volume.standby === undefined || copy === undefined || !isPooled(view, copy)) return [];
  // A move is without a standby from its commit to its end.
  const isMoving = operationOf(view, volume.key)?.operation === "move";
  const hasHadStandby = nodesWithSnapshots(view, volume.key).some(({ id }) => id !== copy.nodeId);
  if (volume.standby.node === undefined && !isMoving && !hasHadStandby) return [];
  return otherPoolNodes(view, volume);
}

/** The active nodes with a pool that the constraints of the volume's services allow, without its primary. */
function otherPoolNodes(view: StoreView, volume: Volume): readonly Node[] {
  const constraints = usersOf(view, volume).flatMap(({ service }) =>
    parseConstraints(
      view.revision(service.id, service.revision)?.template.Placement?.Constraints ?? [],
    ),
  );
  return view
    .nodes()
    .filter((node) => node.id !== currentCopy(volume)?.nodeId && canHavePool(node))
    .filter((node) => !isDown(node) && nodeAvailability(node) === "active")
    .filter((node) => matchesNode(constraints, node));
}

/** Why a drained node still has volumes with a standby, in one sentence for each set. */
export function describeSwitches(view: StoreView, node: Node, atMs: number): string[] {
  if (isDown(node) || nodeAvailability(node) !== "drain") return [];
  return allSets(view)
    .map((set) => set.map((volume) => describeSwitch(view, volume, node, atMs)).find(Boolean))
    .filter((sentence) => sentence !== undefined);
}

function describeSwitch(
  view: StoreView,
  volume: Volume,
  node: Node,
  atMs: number,
): string | undefined {
  const { backups, copies, key } = volume;
  const running = operationOf(view, key);
  if (running?.operation === "move") {
    const formerId = isCommitted(running)
      ? running.parts.find((part) => part.key === key)?.formerId
      : currentCopy(volume)?.id;
    const isLeaving = copies.some(({ id, nodeId }) => id === formerId && nodeId === node.id);
    if (isLeaving) return `volume ${key} is moving to another node: ${running.step}`;
  }
  if (currentCopy(volume)?.nodeId !== node.id || !isDraining(node, atMs)) return undefined;
  if (switchTargets(view, volume).length === 0) return undefined;
  const [last] = backups.history;
  return last?.operation === "move" && last.result === "failed"
    ? `the move of volume ${key} to its standby has failed, and is tried again: ${last.message}`
    : `volume ${key} is yet to move to its standby (\`skep node drain --plan NODE\` shows any obstacle)`;
}

function isDraining(node: Node, atMs: number): boolean {
  if (isDown(node) || nodeAvailability(node) !== "drain") return false;
  return atMs < (drainDeadlineMs(node) ?? Infinity);
}
