/** Reads the records of volumes, of their operations and of the repository. Volumes include the latest reports of nodes. */
import { CLUSTER_BACKUP, type RepositorySettings } from "../../../../../shared/model/backup.js";
import { type BackupPolicy, parseBackupPolicy } from "../../../../../shared/model/backup-policy.js";
import type { Node } from "../../../../../shared/model/node.js";
import type { Service } from "../../../../../shared/model/service.js";
import { REPLICATED_SUFFIX } from "../../../../../shared/model/volumes/volume-key.js";
import type { BackupLog, RepositoryFacts } from "../../../../../shared/records/backups.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import type { VolumeOperation } from "../../../../../shared/records/volume-operation.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { isAutomatic } from "../model/operation-kinds.js";
import { emptyVolume, NO_BACKUPS, recordNameOf } from "../model/volume-state.js";
import { takeOverRepository } from "../reconcile/take-over.js";
import type { SameNameVolumes } from "./same-name-volumes.js";
import { VolumeIndex } from "./volume-index.js";

export function findVolume(view: StoreView, key: string): Volume | undefined {
  return sameNameVolumes(view, recordNameOf(key)).byKey.get(key);
}

/** Ordered by name and key. */
export function allVolumes(view: StoreView): readonly Volume[] {
  return view
    .index(VolumeIndex)
    .names()
    .flatMap((name) => volumesNamed(view, name));
}

/** The volumes of this name, ordered by key. There are several where replicas have their own. */
export function volumesNamed(view: StoreView, name: string): readonly Volume[] {
  return sameNameVolumes(view, name).all;
}

export function sameNameVolumes(view: StoreView, name: string): SameNameVolumes {
  return view.index(VolumeIndex).named(name);
}

export function repositoryFacts(view: StoreView): RepositoryFacts {
  const earlier = view.backup(CLUSTER_BACKUP);
  const stored = findRecord(view, "repository", CLUSTER_BACKUP)?.facts;
  return stored ?? (earlier === undefined ? { backups: NO_BACKUPS } : takeOverRepository(earlier));
}

/** @param key of a volume, or `CLUSTER_BACKUP`; the log of an unknown one is empty */
export function backupLogOf(view: StoreView, key: string): BackupLog {
  const owner = key === CLUSTER_BACKUP ? repositoryFacts(view) : findVolume(view, key);
  return owner?.backups ?? NO_BACKUPS;
}

export interface OwnedPolicy {
  readonly policy: BackupPolicy;
  /** The service that runs its commands. Absent for the cluster, and if it has been removed. */
  readonly service?: Service;
}

/** Undefined also while no service uses the volume. */
export function policyOf(view: StoreView, key: string): OwnedPolicy | undefined {
  if (key === CLUSTER_BACKUP) {
    const { settings } = repositoryFacts(view);
    return settings && { policy: parseOnce(settings, clusterPolicy) };
  }
  const { policy } = findVolume(view, key) ?? {};
  if (policy === undefined) return undefined;
  const service = view.service(policy.serviceId);
  return { policy: parseOnce(policy.settings, parseBackupPolicy), ...(service && { service }) };
}

const parsedPolicies = new WeakMap<object, BackupPolicy>();

function parseOnce<Settings extends object>(
  settings: Settings,
  parse: (settings: Settings) => BackupPolicy,
): BackupPolicy {
  return parsedPolicies.getOrInsertComputed(settings, () => parse(settings));
}

export interface DistributedData {
  readonly kind: "replicated" | "shared";
  readonly volume: Volume;
  readonly service: Service;
  /** The name as the service's mount has it. */
  readonly source: string;
}

/** Undefined unless the key is that of replicated or shared data with a policy. */
export function findDistributed(view: StoreView, key: string): DistributedData | undefined {
  const volume = findVolume(view, key);
  if (volume?.policy?.distributed === undefined) return undefined;
  const service = view.service(volume.policy.serviceId);
  return service && { ...volume.policy.distributed, volume, service };
}

/**
 * The key of the backups that a user means. `data` stands for `data@replicated`, although it is also the
 * key of the first member. The key of any other member stands for that member alone.
 */
export function backupKeyOf(view: StoreView, reference: string): string {
  const { backups = NO_BACKUPS, memberOf, policy } = findVolume(view, reference) ?? {};
  const whole = reference + REPLICATED_SUFFIX;
  if (memberOf !== undefined) return memberOf === whole ? whole : reference;
  const hasOwn = policy !== undefined || backups.snapshots.length > 0;
  return !hasOwn && findVolume(view, whole) !== undefined ? whole : reference;
}

/** @throws InvalidArgumentError */
export function clusterPolicy({ keep, schedule, timezone = "" }: RepositorySettings): BackupPolicy {
  return parseBackupPolicy({ keep, schedule, timezone });
}

/** The node that has the copy, which may be down. Undefined if no node of the cluster has it. */
export function nodeOfCopy(view: StoreView, copy: VolumeCopy): Node | undefined {
  return copy.doubt === "missing" ? undefined : view.node(copy.nodeId);
}

export function allOperations(view: StoreView): readonly VolumeOperation[] {
  return view.index(VolumeIndex).operations();
}

/** @param key of a volume, or `CLUSTER_BACKUP` */
export function operationOf(view: StoreView, key: string): VolumeOperation | undefined {
  return allOperations(view).find(({ volumes }) => volumes.includes(key));
}

/** An automatic verification holds nothing up: it uses no copy but its own, and makes way for other operations. */
export function blockingOperationOf(view: StoreView, key: string): VolumeOperation | undefined {
  const operation = operationOf(view, key);
  return isAutomatic(operation) ? undefined : operation;
}

/** A volume without copies and backups, which is not stored yet. */
export function newVolume(view: StoreView, key: string): Volume {
  const slots = key
    .split("@")
    .slice(1)
    .filter((slot) => /\.\w+$/.test(slot));
  return { ...emptyVolume(view, key), slots };
}
