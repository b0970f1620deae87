/**
 * Decides whether a group is restored on another node without a user. That gives up the newest data, so
 * it happens only where it brings the services back.
 */
import { MINUTE_MS, SECOND_MS } from "../../../../../../shared/core/time.js";
import { ClusterError } from "../../../../../../shared/errors/cluster-error.js";
import { NO_REPOSITORY } from "../../../../../../shared/model/backup.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { nodeAvailability, nodeHostname } from "../../../../../../shared/model/node.js";
import { isJob, serviceName } from "../../../../../../shared/model/service.js";
import { shouldRun } from "../../../../../../shared/model/task-state.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import type { Recovery } from "../../../../../../shared/records/volume-operation.js";
import { fail, waitUpTo } from "../../../../../leader/operations/core/step.js";
import { revertCommand } from "../../../../../scheduling/volumes/core/lookup/advice.js";
import {
  backupLogOf,
  blockingOperationOf,
  findVolume,
  newVolume,
  nodeOfCopy,
  operationOf,
  policyOf,
  repositoryFacts,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy, isSpare } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { groupOf } from "../../../records/core/volume-group.js";
import { awaitsListing } from "../backup-log/listing.js";
import { type Backup, usableBackups } from "../backup-log/moments.js";
import { hasOptions, homeOf, slotsOf, tasksOfUser } from "../copies.js";
import { chooseTarget, firstKey, refuse } from "../nodes/choose-node.js";
import { initialFields } from "../request.js";
import { change, type Step, type VolumePlanningInput } from "../step.js";
import { describeOptions } from "../steps/sources.js";
import { returnToOriginals } from "./failback.js";

/** After a failed recovery, the next one waits this much longer than the policy says. */
const RECOVERY_PAUSE_MS = MINUTE_MS;
/** The end of any task can make room, but the search for a node is too costly to repeat after each. */
const RECHECK_MS = 5 * SECOND_MS;

export type RecoveryOutlook =
  | {
      readonly kind: "recovers";
      readonly afterMs: number;
      readonly nodeId: NodeId;
      readonly backups: readonly Backup[];
    }
  /** `isWanted`: a volume of the group has `recover_after`. */
  | { readonly kind: "waits"; readonly reason: string; readonly isWanted: boolean };

/** What happens to the volume's group if its host is lost. */
export function recoveryOf(view: StoreView, key: string): RecoveryOutlook {
  const group = findVolume(view, key) ? groupOf(view, key) : [newVolume(view, key)];
  try {
    refuse(recoveryRefusal(view, group));
    const backups = usableBackups(group, (member) => backupLogOf(view, member).snapshots);
    const homes = group.map((volume) => homeOf(view, volume)?.id);
    const others = view.nodes().filter(({ id }) => !homes.includes(id));
    const nodeId = chooseTarget(view, intentOf(group), others);
    return { kind: "recovers", afterMs: delayOf(view, group), nodeId, backups };
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    const isWanted = group.some((volume) => delayOf(view, [volume]) < Infinity);
    return { kind: "waits", reason: error.message, isWanted };
  }
}

/** The time counts from when this leader first saw the loss, and not during maintenance. */
export function planRecovery(input: VolumePlanningInput, key: string): Step | undefined {
  const { atMs, view } = input;
  const volume = findVolume(view, key);
  if (!volume || delayOf(view, [volume]) === Infinity || homeOf(view, volume)) return undefined;
  if (maintenanceOf(view, volume) || operationOf(view, key)?.operation === "restore")
    return undefined;
  const group = groupOf(view, key);
  const last = volume.backups.history.find(({ operation }) => operation === "restore");
  const afterMs = delayOf(view, group);
  const hasFailed =
    last?.by === "recovery" &&
    last.result === "failed" &&
    atMs - last.endedAtMs < afterMs + RECOVERY_PAUSE_MS;
  const early = waitUpTo(input, "lost", afterMs + (hasFailed ? RECOVERY_PAUSE_MS : 0));
  if (early !== undefined && afterMs < Infinity) return early;
  const isReady =
    !awaitsListing(view) &&
    group.every((volume) => !homeOf(view, volume) && !blockingOperationOf(view, volume.key));
  const recovery = isReady ? recoveryOf(view, key) : undefined;
  if (recovery?.kind !== "recovers") return { kind: "wait", name: "lost", wakeInMs: RECHECK_MS };
  return (
    returnToOriginals(input, volume) ??
    change({ operation: { ...intentOf(group), nodeId: recovery.nodeId, ...initialFields(input) } })
  );
}

/** @throws FailedPreconditionError the recovery is abandoned */
export function checkStillLost(view: StoreView, operation: Recovery): void {
  const group = groupOf(view, firstKey(operation));
  if (group.some((volume) => homeOf(view, volume)))
    fail("the volume's node has returned in time, and its content stays");
  if (group.map(({ key }) => key).join() !== operation.volumes.join())
    fail("its services use other volumes now");
  refuse(recoveryRefusal(view, group));
}

function intentOf(group: readonly Volume[]): Pick<Recovery, "by" | "operation" | "volumes"> {
  return { operation: "restore", by: "recovery", volumes: group.map(({ key }) => key) };
}

function delayOf(view: StoreView, group: readonly Volume[]): number {
  return Math.max(
    ...group.map(({ key }) => policyOf(view, key)?.policy.recoverAfterMs ?? Infinity),
  );
}

function recoveryRefusal(view: StoreView, group: readonly Volume[]): string | undefined {
  for (const volume of group) {
    const { copies, key } = volume;
    if (delayOf(view, [volume]) === Infinity) return `volume ${key} has no recover_after`;
    if (hasOptions(view, volume)) return describeOptions(key);
    if (currentCopy(volume)?.doubt === "missing")
      return `volume ${key} may have moved to another host since the restored state was saved`;
    // A spare has never been replaced, so it may be newer than any backup.
    const spare = copies.find((copy) => isSpare(volume, copy));
    if (spare && (!currentCopy(volume) || spare.hostname === currentCopy(volume)?.hostname))
      return `node ${spare.hostname} has a copy of ${key} that may be current: choose it with ${revertCommand(view, volume, spare)}`;
    const maintenance = maintenanceOf(view, volume);
    if (maintenance !== undefined) return maintenance;
  }
  if (repositoryFacts(view).settings === undefined) return NO_REPOSITORY;
  const slots = slotsOf(view, group);
  const global = slots.find(({ slot }) => typeof slot !== "number");
  if (global)
    return `service ${serviceName(global.service.frame)} is global, and its task cannot change its node`;
  const single = slots.find(
    ({ service, slot }) =>
      !isJob(service.frame) &&
      view.revision(service.id, service.revision)?.template.RestartPolicy?.Condition === "none" &&
      tasksOfUser(view, { service, slot }).some(({ desired }) => shouldRun(desired)),
  );
  if (single) return `service ${serviceName(single.service.frame)} is not restarted by its policy`;
  return slots.length === 0 ? "no service would start on it" : undefined;
}

function maintenanceOf(view: StoreView, volume: Volume): string | undefined {
  const copy = currentCopy(volume);
  const node = copy && nodeOfCopy(view, copy);
  if (node === undefined || nodeAvailability(node) === "active") return undefined;
  return `node ${nodeHostname(node)} is ${nodeAvailability(node) === "drain" ? "drained" : "paused"} for maintenance`;
}
