/**
 * Runs the `dump` or `load` command of a policy in a task of the real service. The policy comes from the newest
 * spec, while the task may have an earlier one.
 */
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import { hostAccessOf } from "../../../dispatcher/node-access/host-access.js";
import { streamCommand } from "../../../dispatcher/node-access/tunnels/container-commands.js";
import {
  runningContainer,
  type TaskContainer,
} from "../../../orchestration/own-services/core/helper-state.js";
import { findVolume } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { tasksOfVolume } from "../../../scheduling/volumes/core/lookup/volume-users.js";
import type { StoreView } from "../../../store/core/view.js";
import { commandsOf } from "./core/policy-commands.js";
import { findRestoredCopy } from "./core/restored-copy.js";
import { whileInputIsOpen } from "./core/shell-command.js";
import { CONTENT_PATHS } from "./core/snapshots.js";
import type { Overwrite, Upload, Uploaded } from "./core/transfers.js";
import type { JobContext } from "./job-context.js";
import { loadInPlace } from "./load-in-place.js";
import { policyCommand } from "./policy-command.js";
import type { Restic } from "./restic.js";

/** A dump that fails leaves no snapshot. */
export async function uploadDump(
  context: JobContext,
  restic: Restic,
  upload: Upload,
  taskId?: TaskId,
): Promise<Uploaded> {
  const { key, mayBeEmpty } = upload;
  context.onStep("dumping");
  const view = context.store.committed;
  const { dump, service } = commandsOf(view, key, context.nodeId) ?? {};
  if (dump === undefined || service === undefined)
    throw new FailedPreconditionError("its dump command was removed");
  const copy = findRestoredCopy(view, key);
  const isInCopy = copy?.task !== undefined && copy.task.id === taskId;
  const dumped = isInCopy ? copy.service : service;
  const { container, template } = taskForCommand(view, dumped, key, { ...context, taskId });
  const command = policyCommand(view, { title: "the dump", line: dump, template });
  const output = streamCommand(context, container, {
    ...command,
    command: whileInputIsOpen(command.command),
    keepsInputOpen: true,
  });
  const uploaded = await restic.backUpDump(upload, output);
  if (uploaded !== undefined) return uploaded;
  if (mayBeEmpty !== true)
    throw new FailedPreconditionError(
      "the dump is empty: its command must write to the standard output",
    );
  // restic stores an empty file, but no empty input.
  await restic.writeFile(CONTENT_PATHS.dump, []);
  return await restic.backUp(upload);
}

export async function loadDump(
  context: JobContext,
  restic: Restic,
  { disks, key, snapshot }: Overwrite,
  { cancelled, taskId }: { readonly cancelled: AbortSignal; readonly taskId: TaskId },
): Promise<void> {
  context.onStep("loading the dump");
  const view = context.store.committed;
  const { load, service } = commandsOf(view, key, context.nodeId) ?? {};
  if (load === undefined || service === undefined)
    throw new FailedPreconditionError("its load command was removed");
  const { container, template } = taskForCommand(view, service, key, { ...context, taskId });
  await loadInPlace(context, container, {
    ...policyCommand(view, { title: "loading the dump", line: load, template }),
    input: restic.readDump(snapshot),
    disks,
    cancelled,
  });
}

/**
 * Finds a running task on the node that mounts the volume, and in which the policy's commands may run.
 * @throws FailedPreconditionError
 */
export function taskForCommand(
  view: StoreView,
  service: Service,
  key: string,
  { nodeId, taskId }: { readonly nodeId: NodeId; readonly taskId: TaskId | undefined },
): { readonly container: TaskContainer; readonly template: TaskSpec } {
  const newest = view.revision(service.id, service.revision)?.template ?? {};
  // A spec with access to the host is certain to be an administrator's, and so are its commands. The commands
  // of any other spec must not run in an earlier task that has such access.
  const isTrusted = hostAccessOf(newest) !== undefined;
  // The planner chooses only a task that mounts the volume.
  const mounting = taskId === undefined ? tasksMounting(view, key) : [taskId];
  let because = "";
  for (const task of view.tasksOfService(service.id)) {
    const container = runningContainer(task);
    if (container?.nodeId !== nodeId || !shouldRun(task.desired)) continue;
    const template = view.revision(service.id, task.revision)?.template ?? {};
    const forbiddenAccess = isTrusted ? undefined : hostAccessOf(template);
    const refusal = mounting.includes(task.id) ? forbiddenAccess : `do not mount ${key}`;
    if (refusal === undefined) return { container, template };
    if (task.revision !== service.revision)
      because = `: its update is not finished, and the earlier tasks ${refusal}`;
  }
  throw new FailedPreconditionError(
    `service ${serviceName(service.frame)} has no running task for the dump${because}`,
  );
}

function tasksMounting(view: StoreView, key: string): TaskId[] {
  const volume = findVolume(view, key);
  if (volume === undefined) return [];
  return tasksOfVolume(view, volume).map((task) => task.id);
}
