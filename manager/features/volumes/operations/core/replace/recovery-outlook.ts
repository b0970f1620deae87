/**
 * Decides from what a volume returns without a user when its node is lost: from its standby, or from a backup. Either gives up
 * the newest data, so it happens only where it brings the services back.
 */
import { formatDuration } from "../../../../../../shared/core/format-duration.js";
import { ClusterError } from "../../../../../../shared/errors/cluster-error.js";
import { NO_REPOSITORY } from "../../../../../../shared/model/backup.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import {
  isDown,
  type Node,
  nodeAvailability,
  nodeHostname,
} from "../../../../../../shared/model/node.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import type {
  EndedOperation,
  Recovery,
} from "../../../../../../shared/records/volume-operation.js";
import { fail } from "../../../../../leader/operations/core/step.js";
import {
  adviseStart,
  revertCommand,
} from "../../../../../scheduling/volumes/core/lookup/advice.js";
import { mayBeOutdated } from "../../../../../scheduling/volumes/core/lookup/awaited-nodes.js";
import {
  backupLogOf,
  blockingOperationOf,
  findVolume,
  newVolume,
  nodeOfCopy,
  policyOf,
  repositoryFacts,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy, isSpare } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { groupOf } from "../../../records/core/volume-group.js";
import { type Backup, usableBackups } from "../backup-log/moments.js";
import { hasOptions, homeOf, slotsOf, volumeOf } from "../copies.js";
import { chooseTarget, refuse } from "../nodes/choose-node.js";
import { serviceRefusal } from "../nodes/service-fit.js";
import { describeOptions } from "../steps/sources.js";
import {
  groupsOfSet,
  isInMoment,
  leaseOf,
  liveStandbyOf,
  reportedMoment,
  type StandbyMoment,
  startableStandby,
} from "../steps/standby-moment.js";
import { describeIncomplete, describeMoment } from "../steps/start-standby.js";

export type RecoveryOutlook = FromBackups | FromStandby | NoRecovery;

/** The services start on the standby at once. */
export interface FromStandby {
  readonly kind: "switches";
  readonly nodeId: NodeId;
  /** The groups of the set that the standby has wholly. */
  readonly volumes: readonly Volume[];
}

interface FromBackups {
  readonly kind: "recovers";
  readonly afterMs: number;
  readonly nodeId: NodeId;
  readonly backups: readonly Backup[];
}

interface NoRecovery {
  readonly kind: "waits";
  /** It does not change as time passes. If a user can start the standby, it ends with that command. */
  readonly reason: string;
  /** A volume of the group has `recover_after`, or should have a standby. */
  readonly isWanted: boolean;
}

/**
 * What happens to the volume's group if its host is lost.
 * @param atMs without the time, a standby whose rounds are late counts as too old
 */
export function recoveryOf(view: StoreView, key: string, atMs = Infinity): RecoveryOutlook {
  return outlookOf(view, key, atMs, reportedMoment(view, volumeOf(view, key)));
}

/** @param moment what the volume's standby has */
export function outlookOf(
  view: StoreView,
  key: string,
  atMs: number,
  moment: StandbyMoment,
): RecoveryOutlook {
  const volume = volumeOf(view, key);
  const group = findVolume(view, key) ? groupOf(view, key) : [newVolume(view, key)];
  const hasDelay = group.some((member) => delayOf(view, [member]) < Infinity);
  const reasons: string[] = [];
  const tried = <Outlook>(plan: () => Outlook): Outlook | undefined => {
    try {
      return plan();
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      reasons.push(error.message);
      return undefined;
    }
  };
  const hasStandby = volume.standby !== undefined;
  const switching = hasStandby ? tried(() => fromStandby(view, volume, atMs, moment)) : undefined;
  if (switching !== undefined) return switching;
  const recovery =
    hasDelay || !hasStandby ? tried(() => fromBackups(view, group, moment)) : undefined;
  if (recovery !== undefined) return recovery;
  const node = isInMoment(volume, moment)
    ? liveStandbyOf(view, volume)
    : startableStandby(view, volume)?.node;
  const choice = node ? [`to start it nevertheless: ${adviseStart(view, volume, node)}`] : [];
  const reason = [...new Set(reasons), ...choice].join("; ");
  return { kind: "waits", reason, isWanted: hasDelay || hasStandby };
}

export function intentOf(
  volumes: readonly Volume[],
): Pick<Recovery, "by" | "operation" | "volumes"> {
  return { operation: "restore", by: "recovery", volumes: volumes.map(({ key }) => key) };
}

export function delayOf(view: StoreView, group: readonly Volume[]): number {
  return Math.max(
    ...group.map(({ key }) => policyOf(view, key)?.policy.recoverAfterMs ?? Infinity),
  );
}

export function failedRecovery({ backups }: Volume): EndedOperation | undefined {
  const last = backups.history.find(({ operation }) => operation === "restore");
  return last?.by === "recovery" && last.result === "failed" ? last : undefined;
}

function fromStandby(
  view: StoreView,
  volume: Volume,
  atMs: number,
  moment: StandbyMoment,
): FromStandby {
  const { key } = volume;
  const standby = liveStandbyOf(view, volume) ?? fail(describeMissing(volume));
  const isReceived = (member: Volume): boolean =>
    leaseOf(member)?.standbyId === standby.id && isInMoment(member, moment);
  const [own = [], ...others] = groupsOfSet(view, key);
  const lacking = own.find((member) => !isReceived(member));
  if (lacking !== undefined) fail(describeIncomplete(lacking.key, standby));
  const whole = others.filter(
    (group) =>
      group.every(isReceived) &&
      !hasOtherSource(view, group) &&
      !isRefusedAlone(view, group, standby),
  );
  const volumes = [own, ...whole].flat().sort((a, b) => (a.key < b.key ? -1 : 1));
  const maxAgeMs = Math.min(...volumes.map((member) => member.standby?.maxAgeMs ?? Infinity));
  if (moment.takenAtMs + maxAgeMs < atMs)
    fail(
      `the standby of volume ${key} on ${nodeHostname(standby)} is from ${describeMoment(moment.takenAtMs)}, and is started without a user only up to an age of ${formatDuration(maxAgeMs)}`,
    );
  const failed = failedRecovery(volume);
  if (failed?.reason === "cancelled" && moment.takenAtMs <= failed.endedAtMs)
    fail(`a user has cancelled the start of the standby of volume ${key}`);
  refuse(takeoverRefusal(view, volumes));
  return { kind: "switches", nodeId: chooseTarget(view, intentOf(volumes), [standby]), volumes };
}

/** Such a group must not keep the rest of its set down. Volumes without a service go along with the others. */
function isRefusedAlone(view: StoreView, group: readonly Volume[], standby: Node): boolean {
  if (slotsOf(view, group).length === 0) return false;
  try {
    refuse(takeoverRefusal(view, group));
    chooseTarget(view, intentOf(group), [standby]);
    return false;
  } catch (error) {
    if (error instanceof ClusterError) return true;
    throw error;
  }
}

function describeMissing(volume: Volume): string {
  const { key, standby } = volume;
  return leaseOf(volume) === undefined
    ? `volume ${key} has no standby yet`
    : `the standby of volume ${key} is on node ${standby?.node?.hostname ?? ""}, which is down or was removed`;
}

/** A user has chosen another source for the group. */
function hasOtherSource(view: StoreView, group: readonly Volume[]): boolean {
  return group.some(({ key }) => {
    const running = blockingOperationOf(view, key);
    return running?.operation === "restore" || running?.operation === "revert";
  });
}

function fromBackups(
  view: StoreView,
  group: readonly Volume[],
  moment: StandbyMoment,
): FromBackups {
  refuse(backupRefusal(view, group));
  const backups = usableBackups(group, (member) => backupLogOf(view, member).snapshots);
  for (const { key, snapshot } of backups)
    if (snapshot.atMs < availableAtMs(view, volumeOf(view, key), moment))
      fail(describeOlderBackup(key));
  const homes = group.map((volume) => homeOf(view, volume)?.id);
  const others = view.nodes().filter(({ id }) => !homes.includes(id));
  const nodeId = chooseTarget(view, intentOf(group), others);
  return { kind: "recovers", afterMs: delayOf(view, group), nodeId, backups };
}

/** The time of the moment that a user could start. It is minus infinity if there is none. */
function availableAtMs(view: StoreView, volume: Volume, moment: StandbyMoment): number {
  if (isInMoment(volume, moment)) return moment.takenAtMs;
  return startableStandby(view, volume)?.takenAtMs ?? -Infinity;
}

export function describeOlderBackup(key: string): string {
  return `the last backup of volume ${key} is older than its standby`;
}

/** A drained primary is no obstacle, because its set was to move to the standby anyway. */
export function takeoverRefusal(view: StoreView, volumes: readonly Volume[]): string | undefined {
  for (const volume of volumes) {
    const isPaused = availabilityOfPrimary(view, volume) === "pause";
    const reason =
      copyRefusal(view, volume) ?? (isPaused ? maintenanceOf(view, volume) : undefined);
    if (reason !== undefined) return reason;
  }
  return serviceRefusal(view, volumes);
}

export function backupRefusal(view: StoreView, group: readonly Volume[]): string | undefined {
  for (const volume of group) {
    if (delayOf(view, [volume]) === Infinity) return `volume ${volume.key} has no recover_after`;
    const reason =
      copyRefusal(view, volume) ?? maintenanceOf(view, volume) ?? fenceRefusal(view, volume);
    if (reason !== undefined) return reason;
  }
  if (repositoryFacts(view).settings === undefined) return NO_REPOSITORY;
  return serviceRefusal(view, group);
}

/** A standby that is cut off together with its primary goes on renewing the lease. */
function fenceRefusal(view: StoreView, volume: Volume): string | undefined {
  const lease = leaseOf(volume);
  const standby = lease && view.node(lease.standbyId);
  if (standby === undefined || !isDown(standby)) return undefined;
  const name = nodeHostname(standby);
  return `the standby on ${name} is down too, and may keep the primary of volume ${volume.key} serving: if both hosts are off, run \`skep backup restore ${volume.key}\``;
}

function copyRefusal(view: StoreView, volume: Volume): string | undefined {
  const { copies, key, standby } = volume;
  if (hasOptions(view, volume)) return describeOptions(key);
  const current = currentCopy(volume);
  const isMissing = current?.doubt === "missing";
  // A copy with a standby is marked as missing in any state, and others only in a restored one.
  if (isMissing && standby?.node?.copyId === current.id && !mayBeOutdated(view, volume))
    return `the engine of ${current.hostname} no longer has the volume ${key}`;
  // With a standby, every lost or drained host since the state was saved has changed the volume's node.
  if (isMissing || (standby && mayBeOutdated(view, volume)))
    return `volume ${key} may have moved to another host since the restored state was saved`;
  // A spare has never been replaced, so it may be newer than any backup.
  const spare = copies.find((copy) => isSpare(volume, copy));
  if (spare && (!currentCopy(volume) || spare.hostname === currentCopy(volume)?.hostname))
    return `node ${spare.hostname} has a copy of ${key} that may be current: choose it with ${revertCommand(view, volume, spare)}`;
  return undefined;
}

export function maintenanceOf(view: StoreView, volume: Volume): string | undefined {
  const node = primaryOf(view, volume);
  if (node === undefined || nodeAvailability(node) === "active") return undefined;
  return `node ${nodeHostname(node)} is ${nodeAvailability(node) === "drain" ? "drained" : "paused"} for maintenance`;
}

function availabilityOfPrimary(view: StoreView, volume: Volume): string | undefined {
  const node = primaryOf(view, volume);
  return node && nodeAvailability(node);
}

function primaryOf(view: StoreView, volume: Volume): Node | undefined {
  const copy = currentCopy(volume);
  return copy && nodeOfCopy(view, copy);
}
