/**
 * How a host that leaves passes its labels and volumes on:
 *
 * ```
 *   appoint a successor → label it → move the volumes, while their services run
 * ```
 *
 * An upgrade replaces hosts of a release without such moves. They can only be drained and then pass on archives,
 * which are no faithful copies, so that needs a user's consent.
 *
 * One host gets everything, because a task may need several volumes and labels at once. Its name is
 * stored with the leaving node, so that a new leader continues with the same host.
 */
import { MINUTE_MS } from "../../../../shared/core/time.js";
import type { ServiceSpec } from "../../../../shared/docker-api/service-spec.js";
import type { ClusterVolume } from "../../../../shared/docker-api/volume.js";
import { localVolumes, volumesStay } from "../../../../shared/model/volumes/local-volumes.js";
import {
  type ClusterNode,
  instanceOf,
  lacksInstances,
  leavingNodes,
  type Situation,
  volumesToMove,
} from "./situation.js";

/**
 * After this time without a replacement, a host that has volumes or labels of its own is accepted
 * as the successor.
 */
const REPLACEMENT_WAIT_MS = 10 * MINUTE_MS;

export const ARCHIVES_LABEL = "skep.aws.archives";

export type HandoverStep =
  | { readonly kind: "drain"; readonly node: ClusterNode }
  | {
      readonly kind: "appoint" | "label" | "move" | "transfer";
      readonly node: ClusterNode;
      readonly successor: ClusterNode;
    };

export type Handover = HandoverStep | { readonly kind: "wait"; readonly reason: string };

/** @returns undefined if the node has nothing left to pass on */
export function nextHandover(node: ClusterNode, situation: Situation): Handover | undefined {
  const sender = predecessorsOf(node, situation).find(
    (predecessor) => !predecessor.isDown && volumesToMove(predecessor, situation).length > 0,
  );
  // Otherwise the volumes of one task could end up on two hosts.
  if (sender !== undefined && !node.isDown)
    return wait(`it receives volumes of ${sender.hostname}`);
  const volumes = volumesToMove(node, situation);
  if (volumes.length === 0 && Object.keys(node.labels).length === 0) return undefined;
  const successor = situation.nodes.find((other) => isSuccessor(other, node));
  if (successor === undefined) return appointSuccessor(node, situation);
  if (Object.keys(node.labels).some((key) => !Object.hasOwn(successor.labels, key)))
    return { kind: "label", node, successor };
  if (volumes.length === 0) return undefined;
  if (node.isDown) return wait("its node is down, and has volumes");
  if (successor.isDown) return wait(`its successor ${successor.hostname} is down`);
  const involved = [node, successor, ...situation.nodes.filter(({ role }) => role !== "worker")];
  const outdated = involved.find(({ isOutdated }) => isOutdated);
  if (outdated === undefined) return { kind: "move", node, successor };
  if (!node.allowsArchives)
    return wait(
      `its volumes would lose their ACLs and extended attributes: upgrade Skep on ${outdated.hostname}, or agree with \`skep node update --label-add ${ARCHIVES_LABEL}=true ${node.hostname}\``,
    );
  if (!node.isDrained) return { kind: "drain", node };
  const used = volumes.find(({ isUsed }) => isUsed);
  return used
    ? wait(`a task still uses volume ${used.name}`)
    : { kind: "transfer", node, successor };
}

/** Whether it is a scratch copy, or all services that mount the volume start their tasks without it on another node. */
export function isDisposable(
  {
    LastBackupAt,
    Name,
    Role = "current",
    Slot,
  }: Pick<ClusterVolume, "LastBackupAt" | "Name" | "Role" | "Slot">,
  services: readonly ServiceSpec[],
): boolean {
  if (Role !== "current") return Role === "scratch";
  const users = services.filter(
    ({ Name: service, TaskTemplate = {} }) =>
      localVolumes(TaskTemplate).includes(Name) || Slot.replace(/\.\d+$/, "") === service,
  );
  const staysBehind = ({ Labels, Mode = {} }: ServiceSpec): boolean =>
    (Mode.Global ?? Mode.GlobalJob) !== undefined ||
    (!volumesStay(Labels) && LastBackupAt === undefined);
  return users.length > 0 && users.every(staysBehind);
}

/** An interrupted transfer leaves two kept copies of which neither has replaced the other. */
export function isReplaced(copy: ClusterVolume, all: readonly ClusterVolume[]): boolean {
  const hasCurrent = all.some(({ Key, Role }) => Key === copy.Key && Role === "current");
  return copy.Role === "kept" && (hasCurrent || copy.ReplacedAt !== undefined);
}

function appointSuccessor(node: ClusterNode, situation: Situation): Handover | undefined {
  const { instances, waitedMs } = situation;
  const group = instanceOf(node, situation)?.group;
  const [best] = candidatesFor(node, situation);
  const groups = group === undefined ? instances.map((instance) => instance.group) : [group];
  const isReplacementDue =
    groups.some((awaited) => lacksInstances(awaited, situation)) &&
    (waitedMs.get(node.hostname) ?? 0) < REPLACEMENT_WAIT_MS;
  if (isReplacementDue && !(best?.isCurrent === true && best.load === 0))
    return wait("its replacement is not ready yet");
  if (best !== undefined) return { kind: "appoint", node, successor: best.successor };
  // Labels alone are no reason to keep an instance.
  if (volumesToMove(node, situation).length === 0) return undefined;
  return wait("each other host of its group has one of its volumes, or contradicts its labels");
}

interface Candidate {
  readonly successor: ClusterNode;
  readonly isCurrent: boolean;
  /** The number of labels and volumes that it has, or is about to get. */
  readonly load: number;
}

/** Lists the hosts that could succeed the node, best first. */
function candidatesFor(node: ClusterNode, situation: Situation): readonly Candidate[] {
  const group = instanceOf(node, situation)?.group;
  // Constraints may name the role, so other groups count only if the node's own is emptied or unknown.
  const isAnyGroup = group === undefined || group.size === 0;
  const names = new Set(volumesToMove(node, situation).map(({ name }) => name));
  const candidates: Candidate[] = [];
  for (const successor of situation.nodes) {
    const instance = instanceOf(successor, situation);
    if (instance?.state !== "in-service" || !successor.takesTasks) continue;
    if (!isAnyGroup && instance.group.name !== group.name) continue;
    const owners = [successor, ...predecessorsOf(successor, situation)];
    const labels = owners.flatMap((owner) => Object.entries(owner.labels));
    const volumes = owners.flatMap((owner) => owner.volumes);
    const contradictsLabels = labels.some(([key, value]) => (node.labels[key] ?? value) !== value);
    if (contradictsLabels || volumes.some(({ name }) => names.has(name))) continue;
    const load = labels.length + volumes.filter((volume) => !volume.isDisposable).length;
    candidates.push({ successor, isCurrent: instance.isCurrent, load });
  }
  const isWorker = ({ role }: ClusterNode): boolean => role === "worker";
  const roleRank = ({ successor }: Candidate): number =>
    isWorker(successor) === isWorker(node) ? 0 : 1;
  const ageRank = ({ isCurrent }: Candidate): number => (isCurrent ? 0 : 1);
  return candidates.toSorted(
    (a, b) =>
      roleRank(a) - roleRank(b) ||
      ageRank(a) - ageRank(b) ||
      a.load - b.load ||
      (a.successor.hostname < b.successor.hostname ? -1 : 1),
  );
}

function predecessorsOf(node: ClusterNode, situation: Situation): readonly ClusterNode[] {
  return leavingNodes(situation).filter((leaving) => isSuccessor(node, leaving));
}

/** Users may write the name too. A node that succeeded itself would remove its only copies. */
function isSuccessor({ hostname }: ClusterNode, predecessor: ClusterNode): boolean {
  return hostname === predecessor.successor && hostname !== predecessor.hostname;
}

function wait(reason: string): Handover {
  return { kind: "wait", reason };
}
