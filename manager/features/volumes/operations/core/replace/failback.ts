/**
 * A recovery can fail for reasons that no scheduler knows, such as an image that only the lost host has.
 * If that host returns before a service has run on the recovered copies, the group returns to it, once.
 * It stays if another service has written to them, because those writes may be the newer ones.
 */
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import { keepsRunning, type Service } from "../../../../../../shared/model/service.js";
import type { Task } from "../../../../../../shared/model/task.js";
import { writableVolumes } from "../../../../../../shared/model/volumes/local-volumes.js";
import type { Volume, VolumeCopy } from "../../../../../../shared/records/volume.js";
import { waitUpTo } from "../../../../../leader/operations/core/step.js";
import { blockingOperationOf } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { slotName } from "../../../../../scheduling/volumes/core/model/mounts.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { groupOf } from "../../../records/core/volume-group.js";
import { liveNodeOf, reportsCopy, slotsOf, tasksOfUser, volumeOf } from "../copies.js";
import { roomRefusal } from "../nodes/service-fit.js";
import { initialFields } from "../request.js";
import { change, type Step, type VolumePlanningInput } from "../step.js";

/** Without a health check, a program that crashes on its data also runs for a moment. */
const STARTED_AFTER_MS = 10 * SECOND_MS;
/** The wait for the former host can last for days, so it does not follow each change of a task. */
const LATER: Step = { kind: "wait", name: "failback", wakeInMs: 2 * SECOND_MS };

/** A slot that was failing before the loss says nothing about a recovery. */
export function workingSlots(view: StoreView, volume: Volume): string[] {
  return slotsOf(view, [volume])
    .filter((user) => keepsRunning(user.service) && !isFailing(tasksOfUser(view, user)))
    .map(slotName);
}

export function withUnstarted(volume: Volume, unstarted: string[]): Volume {
  const copies = volume.copies.map(({ unstarted: _, ...copy }) =>
    copy.role === "current" && unstarted.length > 0 ? { ...copy, unstarted } : copy,
  );
  return { ...volume, copies };
}

export function planFailback(input: VolumePlanningInput, key: string): Step | undefined {
  const { view } = input;
  const volume = volumeOf(view, key);
  const copy = currentCopy(volume);
  // A restored state does not know what has run since.
  if (copy?.unstarted === undefined || copy.doubt !== undefined) return undefined;
  const { unstarted } = copy;
  const slots = slotsOf(view, [volume])
    .filter(
      (user) =>
        keepsRunning(user.service) &&
        tasksOfUser(view, user).some(({ status }) => status.state !== "complete"),
    )
    .map((user) => ({
      name: slotName(user),
      writes: writesToVolumes(view, user.service),
      tasks: tasksOfUser(view, user).filter((task) => isOnCopy(task, copy)),
    }));
  const asStarted = (): Volume[] => groupOf(view, key).map((member) => withUnstarted(member, []));
  if (slots.some(({ tasks, writes }) => writes && tasks.some(hasRunUntilStopped)))
    return change({ volumes: asStarted() });
  const waiting = slots.filter(
    ({ name, tasks }) => unstarted.includes(name) && !tasks.some(isRunning),
  );
  const isWritten = slots.some(({ tasks, writes }) => writes && tasks.some(isRunning));
  if (isWritten || waiting.length < unstarted.length) {
    const ids = slots.flatMap(({ tasks }) => tasks.filter(isRunning)).map(({ id }) => id);
    const left = waiting.map(({ name }) => name);
    const volumes = isWritten ? asStarted() : [withUnstarted(volume, left)];
    return waitUpTo(input, `running ${ids.join()}`, STARTED_AFTER_MS) ?? change({ volumes });
  }
  const recovery = volume.backups.history.find(({ id }) => id === copy.origin.operationId);
  const hasFailed = recovery?.result === "failed" || waiting.some(({ tasks }) => isFailing(tasks));
  return (hasFailed ? beginRevert(input, volume, copy) : undefined) ?? LATER;
}

/** A move that has failed keeps its originals. A recovery prefers them to backups that are older. */
export function returnToOriginals(input: VolumePlanningInput, volume: Volume): Step | undefined {
  const copy = currentCopy(volume);
  const isUnchanged = (member: Volume): boolean => {
    const { doubt, origin } = currentCopy(member) ?? {};
    const last = member.backups.history.find(({ operation }) =>
      ["move", "restore", "revert"].includes(operation),
    );
    return (
      doubt === undefined &&
      last?.operation === "move" &&
      last.id === origin?.operationId &&
      (member.backups.lastGoodMs ?? 0) < origin.atMs
    );
  };
  return copy && groupOf(input.view, volume.key).every(isUnchanged)
    ? beginRevert(input, volume, copy)
    : undefined;
}

/** Undefined unless the former host is back with all copies, and can run the services. */
function beginRevert(
  input: VolumePlanningInput,
  volume: Volume,
  current: VolumeCopy,
): Step | undefined {
  const { view } = input;
  const former = volume.copies.find(({ replacedAtMs = 0 }) => replacedAtMs >= current.origin.atMs);
  const node = liveNodeOf(view, former);
  if (former === undefined || node?.status.state !== "ready") return undefined;
  const group = groupOf(view, volume.key);
  const isBack = ({ copies, key }: Volume): boolean =>
    !blockingOperationOf(view, key) &&
    copies.some(
      (copy) =>
        copy.replacedAtMs === former.replacedAtMs && !copy.renameTo && reportsCopy(node, copy),
    );
  if (!group.every(isBack) || roomRefusal(view, group, node) !== undefined) return undefined;
  const request = {
    volumes: group.map(({ key }) => key),
    named: [volume.key],
    copy: former.id,
    nodeId: node.id,
  };
  return change({
    volumes: group.map((volume) => withUnstarted(volume, [])),
    operation: { ...request, operation: "revert", by: "recovery", ...initialFields(input) },
  });
}

function writesToVolumes(view: StoreView, { id, revision }: Service): boolean {
  return writableVolumes(view.revision(id, revision)?.template).length > 0;
}

/** The node may still list tasks from an earlier time as the volume's host, which have failed in its power cut. */
function isOnCopy(task: Task, { nodeId, origin }: VolumeCopy): boolean {
  return task.nodeId === nodeId && (isRunning(task) || task.updatedAtMs >= origin.atMs);
}

/** Such a task has not crashed, however briefly it has run. An update may have stopped it. */
function hasRunUntilStopped({ ranAtMs, status }: Task): boolean {
  return ranAtMs !== undefined && status.state === "shutdown";
}

function isRunning({ status }: Task): boolean {
  return status.state === "running";
}

function isFailing(tasks: readonly Task[]): boolean {
  return (
    !tasks.some(isRunning) &&
    tasks.some(({ status }) => ["failed", "rejected"].includes(status.state))
  );
}
