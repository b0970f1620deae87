/** Runs the dump of a policy, or its load, in a task. The policy is that of the newest spec, and a task may be older. */
import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { NodeId, TaskId } from "../../shared/model/ids.js";
import { type Service, serviceName } from "../../shared/model/service.js";
import { shouldRun } from "../../shared/model/task-state.js";
import { hostAccessOf } from "../node-access/host-access.js";
import type { TaskContainer } from "../node-access/tunnels/task-exec.js";
import type { StoreView } from "../store/core/view.js";
import { findVolume } from "../volumes/core/read-volumes.js";
import { tasksOfVolume } from "../volumes/core/volume-users.js";
import { commandsOf } from "./core/policy-commands.js";
import { findRestoredCopy } from "./core/restored-copy.js";
import { shellCommand, whileInputIsOpen } from "./core/shell-command.js";
import { CONTENT_PATHS } from "./core/snapshots.js";
import type { Overwrite, Upload, Uploaded } from "./core/transfers.js";
import { stream, valuesToMask } from "./helper-commands.js";
import { containerOf } from "./helper-services.js";
import { loadInPlace } from "./load-in-place.js";
import type { Restic } from "./restic.js";
import type { Work } from "./work.js";

/** A dump that fails leaves no snapshot. */
export async function uploadDump(
  work: Work,
  restic: Restic,
  upload: Upload,
  taskId?: TaskId,
): Promise<Uploaded> {
  const { key, mayBeEmpty } = upload;
  work.onStep("dumping");
  const view = work.store.committed;
  const { dump, service } = commandsOf(view, key, work.nodeId) ?? {};
  if (dump === undefined || service === undefined)
    throw new FailedPreconditionError("its dump command was removed");
  const copy = findRestoredCopy(view, key);
  const dumped =
    copy !== undefined && taskId !== undefined && copy.task?.id === taskId ? copy.service : service;
  const { container, template } = dumpTask(view, dumped, key, { ...work, taskId });
  const output = stream(work, container, {
    title: "the dump",
    command: whileInputIsOpen(shellCommand(dump)),
    variables: valuesToMask(work, template, dump),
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
  work: Work,
  restic: Restic,
  { disks, key, snapshot }: Overwrite,
  taskId: TaskId,
): Promise<void> {
  work.onStep("loading the dump");
  const view = work.store.committed;
  const { load, service } = commandsOf(view, key, work.nodeId) ?? {};
  if (load === undefined || service === undefined)
    throw new FailedPreconditionError("its load command was removed");
  const { container, template } = dumpTask(view, service, key, { ...work, taskId });
  await loadInPlace(work, container, {
    title: "loading the dump",
    command: shellCommand(load),
    variables: valuesToMask(work, template, load),
    input: restic.readDump(snapshot),
    disks,
  });
}

/** A task that the planner has chosen is known to mount the volume. */
export function dumpTask(
  view: StoreView,
  service: Service,
  key: string,
  { nodeId, taskId }: { readonly nodeId: NodeId; readonly taskId: TaskId | undefined },
): { readonly container: TaskContainer; readonly template: TaskSpec } {
  const newest = view.revision(service.id, service.revision)?.template ?? {};
  // Only a spec with access to the host, and so its command, is certain to be an administrator's.
  const isTrusted = hostAccessOf(newest) !== undefined;
  const volume = findVolume(view, key);
  const mounting = taskId
    ? [taskId]
    : (volume ? tasksOfVolume(view, volume) : []).map(({ id }) => id);
  let because = "";
  for (const task of view.tasksOfService(service.id)) {
    const container = containerOf(task);
    if (container?.nodeId !== nodeId || !shouldRun(task.desired)) continue;
    const template = view.revision(service.id, task.revision)?.template ?? {};
    const access = isTrusted ? undefined : hostAccessOf(template);
    const obstacle = mounting.includes(task.id) ? access : `do not mount ${key}`;
    if (obstacle === undefined) return { container, template };
    if (task.revision !== service.revision)
      because = `: its update is not finished, and the earlier tasks ${obstacle}`;
  }
  throw new FailedPreconditionError(
    `service ${serviceName(service.frame)} has no running task for the dump${because}`,
  );
}
