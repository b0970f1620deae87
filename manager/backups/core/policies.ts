/** Finds the policy of a volume, and the node that has its content. */
import { currentNode } from "../../volumes/core/volume-state.js";
import { volumesNamed } from "../../volumes/core/read-volumes.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import {
  BACKUPS_FORMAT,
  CLUSTER_BACKUP,
  type RepositorySettings,
} from "../../../shared/model/backup.js";
import {
  type BackupPolicy,
  backupPolicyOf,
  parseBackupPolicy,
} from "../../../shared/model/backup-policy.js";
import { localVolumes } from "../../../shared/model/local-volumes.js";
import {
  type Node,
  nodeAvailability,
  nodeHostname,
  readableFormat,
} from "../../../shared/model/node.js";
import type { Service } from "../../../shared/model/service.js";
import {
  backupsOf,
  isSuperseded,
  servicesOfVolume,
} from "../../orchestration/orchestrator/core/volume-backups.js";
import type { StoreView } from "../../store/core/view.js";

export interface OwnedPolicy {
  readonly policy: BackupPolicy;
  /** The service with the labels; absent for the cluster. */
  readonly service?: Service;
}

export function repositorySettings(view: StoreView): RepositorySettings | undefined {
  return view.backup(CLUSTER_BACKUP)?.settings;
}

export const NO_REPOSITORY = "no repository for backups is set up: run `skep backup setup`";

/** @throws InvalidArgumentError */
export function clusterPolicy({ keep, schedule, timezone = "" }: RepositorySettings): BackupPolicy {
  return parseBackupPolicy({ keep, schedule, timezone });
}

/** Reads all services unless the record names the right one. */
export function policyOf(view: StoreView, volume: string): OwnedPolicy | undefined {
  if (volume === CLUSTER_BACKUP) {
    const settings = repositorySettings(view);
    return settings && { policy: clusterPolicy(settings) };
  }
  const firstOf = (services: readonly (Service | undefined)[]): OwnedPolicy | undefined => {
    for (const service of services) {
      const policy = backupPolicyOf(service?.frame.Labels, volume);
      if (service !== undefined && policy !== undefined) return { policy, service };
    }
    return undefined;
  };
  const known = view.backup(volume)?.plan?.serviceId;
  return firstOf([known && view.service(known)]) ?? firstOf(view.services());
}

/** The services that mount the volume now. */
export function usersOf(view: StoreView, volume: string): readonly Service[] {
  return servicesOfVolume(view, volume).filter(({ id, revision }) =>
    localVolumes(view.revision(id, revision)?.template ?? {}).includes(volume),
  );
}

/** The service by which the volume is placed: the one with its policy, or any that mounts it. */
export function mainUser(view: StoreView, volume: string): Service | undefined {
  return policyOf(view, volume)?.service ?? usersOf(view, volume)[0];
}

export function hasVolume({ description }: Node, volume: string): boolean {
  return Object.hasOwn(description?.Volumes ?? {}, volume);
}

/** The node with the current content; several if each has its own, or if that is not known. */
export function nodesOfVolume(view: StoreView, volume: string): readonly Node[] {
  return volumesNamed(view, volume).flatMap((one) => currentNode(view, one) ?? []);
}

/** Whether the content is on no node, or only on nodes that are down. */
export function isLost(view: StoreView, volume: string): boolean {
  return nodesOfVolume(view, volume).every(({ status }) => status.state === "down");
}

/** Whether the volume's node is back, and its service has not yet moved with another of its volumes. */
export function hasReturned(view: StoreView, volume: string): boolean {
  const service = mainUser(view, volume);
  const records = backupsOf(
    view,
    (service && view.revision(service.id, service.revision)?.template) ?? {},
  );
  const isGivenUp = (node: Node): boolean => records.some((record) => isSuperseded(record, node));
  return !isLost(view, volume) && !nodesOfVolume(view, volume).every(isGivenUp);
}

/** @throws FailedPreconditionError unless exactly one node has the current content */
export function nodeOfVolume(view: StoreView, volume: string): Node {
  const nodes = nodesOfVolume(view, volume);
  const [node] = nodes;
  if (node !== undefined && nodes.length === 1) return node;
  throw new FailedPreconditionError(
    node === undefined
      ? `no node has the volume ${volume}`
      : `${nodes.map(nodeHostname).sort().join(", ")} each have a volume ${volume}, and a backup is of one: remove the others with \`skep volume rm --node\``,
  );
}

/** Why restic cannot run on the node, as a sentence; undefined if it can. */
export function nodeObstacle(node: Node): string | undefined {
  const name = `node ${nodeHostname(node)}`;
  if (node.status.state !== "ready") return `${name} is ${node.status.state}`;
  if (nodeAvailability(node) !== "active")
    return `${name} has the availability ${nodeAvailability(node)}, and so cannot run restic`;
  if (readableFormat(node) < BACKUPS_FORMAT) return `${name} needs a newer release of Skep`;
  return node.description?.Volumes === undefined ? `${name} has no Docker engine` : undefined;
}
