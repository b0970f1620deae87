/** Begins the move of a group's copies into the pool of their own node, which a standby needs. */
import { backOffMs } from "../../../../../../shared/core/back-off.js";
import { MINUTE_MS, SECOND_MS } from "../../../../../../shared/core/time.js";
import { type Node, nodeHostname } from "../../../../../../shared/model/node.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import type { EndedOperation } from "../../../../../../shared/records/volume-operation.js";
import { runningOperations } from "../../../../../leader/operations/core/read-operations.js";
import { minimumViolations } from "../../../../../orchestration/orchestrator/core/availability.js";
import { mayBeOutdated } from "../../../../../scheduling/volumes/core/lookup/awaited-nodes.js";
import {
  blockingOperationOf,
  findVolume,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { isPooled } from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import { nounOf } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import { tasksOn } from "../../../../../scheduling/volumes/core/volume-stops.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { groupOf } from "../../../records/core/volume-group.js";
import { homeOf, reportsCopy, slotsOf, tasksOfUser, volumeOf } from "../copies.js";
import { poolRefusal } from "../nodes/pool-fit.js";
import { initialFields } from "../request.js";
import { change, type Step, type VolumePlanningInput } from "../step.js";
import { isInMaintenance } from "./choose-standby.js";

/** Each attempt may stop the services, so the pause doubles with each failure in a row. */
const PAUSE = { firstMs: 5 * MINUTE_MS, limitMs: 360 * MINUTE_MS };
/** The subject does not follow the tasks and the deployments for which it waits. */
const LATER: Step = { kind: "wait", name: "later", wakeInMs: 2 * SECOND_MS };

export function planConversion(input: VolumePlanningInput, key: string): Step | undefined {
  const { atMs, view } = input;
  const volume = findVolume(view, key);
  const home = volume && needsConversion(view, volume) ? homeOf(view, volume) : undefined;
  if (volume === undefined || home === undefined) return undefined;
  const group = groupOf(view, key);
  if (conversionRefusal(view, group, home) !== undefined) return LATER;
  const plain = group.filter((member) => needsConversion(view, member));
  const wakeInMs = Math.max(...plain.map(retryAtMs)) - atMs;
  if (wakeInMs > 0) return { kind: "wait", name: "pause", wakeInMs };
  const volumes = group.map((member) => member.key);
  const request = { volumes, named: [key], nodeId: home.id, mayStop: true };
  return change({
    volumes: group,
    operation: { ...request, operation: "move", by: "standby", ...initialFields(input) },
  });
}

/** The other volumes of the group stay as they are. */
export function conversionSources(view: StoreView, keys: readonly string[]): { key: string }[] {
  return keys.filter((key) => needsConversion(view, volumeOf(view, key))).map((key) => ({ key }));
}

/** Whether the volume should have a standby, and its node reports a current copy outside of its pool. */
export function needsConversion(view: StoreView, volume: Volume): boolean {
  const copy = currentCopy(volume);
  const home = homeOf(view, volume);
  if (volume.standby === undefined || volume.standby.isEnding === true) return false;
  return (
    copy !== undefined && home !== undefined && reportsCopy(home, copy) && !isPooled(view, copy)
  );
}

/** Why the conversion does not begin now, as a sentence. */
export function conversionRefusal(
  view: StoreView,
  group: readonly Volume[],
  home: Node,
): string | undefined {
  const obstacle = conversionObstacle(view, group, home);
  if (obstacle !== undefined) return obstacle;
  for (const { key } of group) {
    const running = blockingOperationOf(view, key);
    if (running) return `a ${nounOf(running)} of ${key} is running`;
  }
  return isChanging(view, group) ? "its services are starting or being deployed" : undefined;
}

/** The refusals that do not end by themselves. */
export function conversionObstacle(
  view: StoreView,
  group: readonly Volume[],
  home: Node,
): string | undefined {
  const name = `node ${nodeHostname(home)}`;
  const unusable = poolRefusal(home);
  if (unusable !== undefined) return unusable;
  if (home.status.state !== "ready") return `${name} is not connected`;
  if (isInMaintenance(view, home)) return `${name} is in maintenance`;
  for (const volume of group) {
    if (mayBeOutdated(view, volume)) return "the restored state still awaits a node";
    if (volume.copies.length > 0 && homeOf(view, volume)?.id !== home.id)
      return `its services also use the volume ${volume.key}, which is not on ${name}`;
  }
  return minimumRefusal(view, group);
}

export function minimumRefusal(view: StoreView, group: readonly Volume[]): string | undefined {
  const keys = group.map(({ key }) => key);
  const [violation] = minimumViolations(view, tasksOn(view, keys));
  return violation && `its conversion must stop a task, but ${violation}`;
}

/** A deployment would blame its release for the stop, until it asks for it. A first start may be amid its set-up of the data. */
function isChanging(view: StoreView, group: readonly Volume[]): boolean {
  const stacks = group.map(({ standby }) => standby?.stack);
  const deployments = runningOperations(view, "deploy", "rollback").filter(
    ({ deployment }) => deployment?.awaitsConversions !== true,
  );
  if (deployments.some(({ operation }) => stacks.includes(operation.Subject))) return true;
  return slotsOf(view, group).some((user) => {
    const isStarting = tasksOfUser(view, user).some(
      ({ desired, status }) => desired === "running" && status.state === "starting",
    );
    return isStarting || user.service.update?.state === "updating";
  });
}

/** The failed conversions since the volume's last other move, newest first. */
export function failedConversions({ backups }: Volume): readonly EndedOperation[] {
  const moves = backups.history.filter(({ operation }) => operation === "move");
  const end = moves.findIndex(({ by, result }) => by !== "standby" || result !== "failed");
  return end === -1 ? moves : moves.slice(0, end);
}

/** A conversion that has completed is not repeated at once either, in case its copy is not reported as pooled. */
function retryAtMs(volume: Volume): number {
  const failures = failedConversions(volume);
  const [last] = failures;
  if (last !== undefined) return last.endedAtMs + backOffMs(PAUSE, failures.length);
  const madeBy = currentCopy(volume)?.origin.operationId;
  const made = volume.backups.history.find(({ by, id }) => by === "standby" && id === madeBy);
  return made === undefined ? -Infinity : made.endedAtMs + PAUSE.limitMs;
}
