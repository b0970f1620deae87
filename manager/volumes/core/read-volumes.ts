/** Reads the records of volumes, of their operations and of the repository. */
import { CLUSTER_BACKUP, type RepositorySettings } from "../../../shared/model/backup.js";
import { type BackupPolicy, parseBackupPolicy } from "../../../shared/model/backup-policy.js";
import type { Node } from "../../../shared/model/node.js";
import type { Service } from "../../../shared/model/service.js";
import type { BackupLog, RepositoryFacts } from "../../../shared/records/backups.js";
import type { Volume, VolumeCopy } from "../../../shared/records/volume.js";
import type { VolumeOperation } from "../../../shared/records/volume-operation.js";
import { findRecord, listRecords } from "../../records/core/read-records.js";
import type { StoreView } from "../../store/core/view.js";

const NO_BACKUPS: BackupLog = { snapshots: [], incomplete: [], history: [] };

export function findVolume(view: StoreView, key: string): Volume | undefined {
  const record = findRecord(view, "volume", key);
  return record && { key, ...record.facts };
}

/** Ordered by key. */
export function allVolumes(view: StoreView): readonly Volume[] {
  return listRecords(view, "volume").map(({ facts, key }) => ({ key, ...facts }));
}

/** Ordered by key. There are several where replicas have their own. */
export function volumesNamed(view: StoreView, name: string): readonly Volume[] {
  return allVolumes(view).filter((volume) => volume.name === name);
}

export function repositoryFacts(view: StoreView): RepositoryFacts {
  return findRecord(view, "repository", CLUSTER_BACKUP)?.facts ?? { backups: NO_BACKUPS };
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
    return settings && { policy: clusterPolicy(settings) };
  }
  const { policy } = findVolume(view, key) ?? {};
  if (policy === undefined) return undefined;
  const service = view.service(policy.serviceId);
  return { policy: parseBackupPolicy(policy.settings), ...(service && { service }) };
}

/** @throws InvalidArgumentError */
export function clusterPolicy({ keep, schedule, timezone = "" }: RepositorySettings): BackupPolicy {
  return parseBackupPolicy({ keep, schedule, timezone });
}

/** The node that has the copy, which may be down. Undefined if it has been removed. */
export function nodeOfCopy(view: StoreView, copy: VolumeCopy): Node | undefined {
  return view.node(copy.nodeId);
}

export function allOperations(view: StoreView): readonly VolumeOperation[] {
  return listRecords(view, "volume-operation").map(({ facts }) => facts);
}

/** @param key of a volume, or `CLUSTER_BACKUP` */
export function operationOf(view: StoreView, key: string): VolumeOperation | undefined {
  return allOperations(view).find(({ volumes }) => volumes.includes(key));
}

/** A volume without copies and backups, which is not stored yet. */
export function newVolume(view: StoreView, key: string): Volume {
  const [name = key, slot] = key.split("@");
  return {
    key,
    name,
    epoch: view.cluster()?.epoch ?? 0,
    slots: slot === undefined ? [] : [slot],
    copies: [],
    options: { driver: {}, labels: {} },
    backups: NO_BACKUPS,
  };
}
