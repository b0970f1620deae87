/** Why does a task wait for the node of its data, and what can a user do about it? */
import { describeNodeState, type Node, nodeHostname } from "../../../../shared/model/node.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import type { Volume } from "../../../../shared/records/volume.js";
import type { StoreView } from "../../../store/core/view.js";
import { describeWait } from "./directories/host-ties.js";
import { moveCommand } from "./lookup/advice.js";
import { operationOf, sameNameVolumes } from "./lookup/read-volumes.js";
import { volumesOfSlot } from "./lookup/volume-users.js";
import { userOfTask } from "./model/mounts.js";
import { isFromStandby } from "./model/operation-kinds.js";
import { hasStandby } from "./model/volume-state.js";
import { type SlotVolumes, volumeNamesOn } from "./placement/slot-volumes.js";
import { staysOnNode, tieOfSlot } from "./volume-node.js";

/**
 * Says why a task waits for its node, with the remedy; undefined unless directories or anonymous volumes tie it there.
 * @param state a phrase that follows "which"
 */
export function describeTiedTask(view: StoreView, task: Task, state: string): string | undefined {
  const user = userOfTask(view, task);
  const tie = user && tieOfSlot(view, user, task.revision);
  return tie !== undefined && tie.nodeId === task.nodeId
    ? describeWait(view, tie, state)
    : undefined;
}

/** Names the volumes that keep a task on a node that is down. Returns undefined for any other task. */
export function whyTaskStaysOnDownNode(view: StoreView, task: Task): string | undefined {
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  if (node?.status.state !== "down" || !shouldRun(task.desired)) return undefined;
  const service = view.service(task.serviceId);
  if (service === undefined || !staysOnNode(view, task)) return undefined;
  const tied = describeTiedTask(view, task, describeNodeState(node));
  if (tied !== undefined) return tied;
  const template = view.revision(service.id, task.revision)?.template ?? {};
  return `${describeVolumes(node, { service, slot: task.slot, template }) ?? `it was relocated to node ${nodeHostname(node)}`}, which ${describeNodeState(node)}${describeStandby(view, task)}`;
}

/** A clause with its separator; empty unless the task's volumes have a standby. */
function describeStandby(view: StoreView, task: Task): string {
  const user = userOfTask(view, task);
  const volumes = user ? volumesOfSlot(view, user.service, user.slot, task.revision) : [];
  const volume = volumes.find((own) => hasStandby(view, own));
  if (user === undefined || volume === undefined) return "";
  const standby = `the standby on ${volume.standby?.node?.hostname ?? ""}`;
  const running = operationOf(view, volume.key);
  if (running && isFromStandby(running)) return `; ${standby} is taking over: ${running.step}`;
  return `; ${standby} has not taken over: see \`skep service explain ${serviceName(user.service.frame)}\``;
}

/** `volume "data" is on node host2`; undefined if the template has no local volumes. */
export function describeVolumes(node: Node, volumes: SlotVolumes): string | undefined {
  const names = volumeNamesOn(node, volumes);
  const { Volumes: reported } = node.description ?? {};
  const present = names.filter((name) => reported === undefined || Object.hasOwn(reported, name));
  const shown = (present.length === 0 ? names : present).map((name) => `"${name}"`);
  if (shown.length === 0) return undefined;
  const list = shown.join(", ");
  const subject = shown.length === 1 ? `volume ${list} is` : `volumes ${list} are`;
  return `${subject} on node ${nodeHostname(node)}`;
}

export interface MovableVolume {
  readonly name: string;
  /** Whether all volumes of the slot could move to the node. */
  readonly fitsOn: (node: Node) => boolean;
  readonly moveCommand: (target: Node) => string;
}

/** The first volume of the slot. Its move takes the others along. */
export function movableVolume(
  view: StoreView,
  service: Service,
  slot: number,
  revision: number,
): MovableVolume | undefined {
  const volumes = volumesOfSlot(view, service, slot, revision);
  const [volume] = volumes;
  if (volume === undefined) return undefined;
  return {
    name: volume.name,
    fitsOn: (node) => volumes.every((own) => !hasOtherVolumeOfName(view, own, node)),
    moveCommand: (target) => moveCommand(view, volume, nodeHostname(target)),
  };
}

/** A node has room for only one volume of a name. */
function hasOtherVolumeOfName(view: StoreView, volume: Volume, node: Node): boolean {
  const present = sameNameVolumes(view, volume.name).byNode.get(node.id);
  return present !== undefined && present.volume.key !== volume.key;
}
