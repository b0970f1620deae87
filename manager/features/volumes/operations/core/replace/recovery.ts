/** Begins the recovery of volumes whose node is lost, and checks that it is still called for. */
import { MINUTE_MS, SECOND_MS } from "../../../../../../shared/core/time.js";
import type { Node } from "../../../../../../shared/model/node.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import type { Recovery } from "../../../../../../shared/records/volume-operation.js";
import { fail, waitUpTo } from "../../../../../leader/operations/core/step.js";
import {
  blockingOperationOf,
  findVolume,
  operationOf,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { groupOf } from "../../../records/core/volume-group.js";
import { end } from "../backup-log/ending.js";
import { awaitsListing } from "../backup-log/listing.js";
import { homeOf, volumeOf } from "../copies.js";
import { makeWay, obstacleOf } from "../due-backups/make-way.js";
import { firstKey, leavesDataAlone, refuse } from "../nodes/choose-node.js";
import { initialFields } from "../request.js";
import { change, type Step, type VolumePlanningInput } from "../step.js";
import {
  hasLostPrimary,
  leaseOf,
  liveStandbyOf,
  NO_MOMENT,
  reportedMoment,
  type StandbyMoment,
  timeOfMoment,
} from "../steps/standby-moment.js";
import { returnToOriginals } from "./failback.js";
import {
  backupRefusal,
  delayOf,
  failedRecovery,
  type FromStandby,
  intentOf,
  maintenanceOf,
  outlookOf,
  takeoverRefusal,
} from "./recovery-outlook.js";

/** After a failed recovery, the next one waits this much longer than the policy says. */
const RECOVERY_PAUSE_MS = MINUTE_MS;
/** The end of any task can make room, but the search for a node is too costly to repeat after each. */
const RECHECK_MS = 5 * SECOND_MS;
/** A standby gets too old within a minute, so it is asked, and tried, again sooner. */
const STANDBY_RETRY_MS = SECOND_MS;
/** The name of all steps during a loss, so that the questions to the standby do not restart the time of `recover_after`. */
const LOST = "lost";

export const HAS_RETURNED = "the volume's node has returned in time, and its content stays";

export function planRecovery(input: VolumePlanningInput, key: string): Step | undefined {
  const { atMs, view } = input;
  const volume = findVolume(view, key);
  if (!volume || homeOf(view, volume) || operationOf(view, key)?.operation === "restore")
    return undefined;
  const standby = hasLostPrimary(view, volume) ? liveStandbyOf(view, volume) : undefined;
  if (standby === undefined) return planFromBackups(input, volume, NO_MOMENT);
  // The time of `recover_after` does not count during maintenance.
  const name = maintenanceOf(view, volume) === undefined ? LOST : "maintenance";
  const asking = askStandby(input, name, standby);
  if (asking !== undefined) return asking;
  const answered = answeredMoment(input, name, key);
  const moment = answered ?? reportedMoment(view, volume);
  const outlook = outlookOf(view, key, atMs, moment);
  const later = (wakeInMs: number): Step => ({ kind: "wait", name, wakeInMs });
  if (outlook.kind === "switches")
    return (answered && beginFromStandby(input, volume, outlook)) ?? later(STANDBY_RETRY_MS);
  const step = planFromBackups(input, volume, moment);
  if (step?.kind === "change") return step;
  return later(Math.min(step?.wakeInMs ?? Infinity, answered ? RECHECK_MS : STANDBY_RETRY_MS));
}

/** @throws FailedPreconditionError the recovery is abandoned */
export function checkStillLost(view: StoreView, operation: Recovery): void {
  const { fromStandby, volumes: keys } = operation;
  const used = fromStandby
    ? keys.flatMap((key) => groupOf(view, key)).filter(({ copies }) => copies.length > 0)
    : groupOf(view, firstKey(operation));
  if (used.some((volume) => homeOf(view, volume))) fail(HAS_RETURNED);
  const usedKeys = new Set(used.map(({ key }) => key));
  if (usedKeys.size !== keys.length || keys.some((key) => !usedKeys.has(key)))
    fail("its services use other volumes now");
  const volumes = keys.map((key) => volumeOf(view, key));
  refuse(fromStandby ? takeoverRefusal(view, volumes) : backupRefusal(view, volumes));
}

function askStandby(input: VolumePlanningInput, name: string, standby: Node): Step | undefined {
  const result = input.results.get(name);
  const lastsMs = result?.error ? STANDBY_RETRY_MS : RECHECK_MS;
  if (result !== undefined && input.nowMs < result.endedMs + lastsMs) return undefined;
  // After an election, nodes take a moment to return.
  if (standby.status.state !== "ready") return { kind: "wait", name };
  return { kind: "effect", name, effect: { kind: "moments", nodeId: standby.id } };
}

/** Undefined if the standby has not answered. */
function answeredMoment(
  input: VolumePlanningInput,
  name: string,
  key: string,
): StandbyMoment | undefined {
  const result = input.results.get(name);
  if (result?.received === undefined) return undefined;
  const moment = result.received.moments.find(({ volumes }) =>
    volumes.some((volume) => volume.key === key),
  );
  if (moment === undefined) return NO_MOMENT;
  return { volumes: moment.volumes, takenAtMs: timeOfMoment(input, moment, result.endedMs) };
}

/** The leases are revoked only now, because that fences a primary which may still serve. */
function beginFromStandby(
  input: VolumePlanningInput,
  volume: Volume,
  { nodeId, volumes }: FromStandby,
): Step | undefined {
  const { atMs, view } = input;
  const failed = failedRecovery(volume);
  const retryMs = failed?.lastingFromMs === undefined ? STANDBY_RETRY_MS : RECHECK_MS;
  const pauseMs = failed?.reason === "cancelled" ? RECOVERY_PAUSE_MS : retryMs;
  if (failed !== undefined && Math.abs(atMs - failed.endedAtMs) < pauseMs) return undefined;
  const keys = volumes.map(({ key }) => key);
  const running = obstacleOf(view, keys);
  // Other operations need the lost node, and end by themselves.
  if (running !== undefined && !leavesDataAlone(running)) return undefined;
  if (running !== undefined)
    return end({ ...input, operation: running }, "failed", "it has made way for a recovery");
  const revokes = volumes.map(leaseOf).flatMap((lease) => (lease ? [lease.leaseId] : []));
  const request = { ...intentOf(volumes), nodeId, fromStandby: true, revokes };
  return change({ ...makeWay(view, keys), operation: { ...request, ...initialFields(input) } });
}

/** The time counts from when this leader first saw the loss, and not during maintenance. */
function planFromBackups(
  input: VolumePlanningInput,
  volume: Volume,
  moment: StandbyMoment,
): Step | undefined {
  const { atMs, view } = input;
  const { key } = volume;
  if (delayOf(view, [volume]) === Infinity || maintenanceOf(view, volume)) return undefined;
  const group = groupOf(view, key);
  const failed = failedRecovery(volume);
  const afterMs = delayOf(view, group);
  const hasFailed = failed !== undefined && atMs - failed.endedAtMs < afterMs + RECOVERY_PAUSE_MS;
  const early = waitUpTo(input, LOST, afterMs + (hasFailed ? RECOVERY_PAUSE_MS : 0));
  if (early !== undefined && afterMs < Infinity) return early;
  const isReady =
    !awaitsListing(view) &&
    group.every((member) => !homeOf(view, member) && !blockingOperationOf(view, member.key));
  const recovery = isReady ? outlookOf(view, key, atMs, moment) : undefined;
  if (recovery?.kind !== "recovers") return { kind: "wait", name: LOST, wakeInMs: RECHECK_MS };
  return (
    returnToOriginals(input, volume) ??
    change({ operation: { ...intentOf(group), nodeId: recovery.nodeId, ...initialFields(input) } })
  );
}
