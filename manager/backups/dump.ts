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
import { shellCommand, whileInputIsOpen } from "./core/shell-command.js";
import { CONTENT_PATHS } from "./core/snapshots.js";
import type { Upload } from "./core/transfers.js";
import { run, stream, valuesToMask } from "./helper-commands.js";
import { containerOf } from "./helper-services.js";
import type { Restic } from "./restic.js";
import type { Work } from "./work.js";

/** restic only reads a finished dump, so it cannot store a part of one as a good snapshot. */
export async function writeDump(
  work: Work,
  restic: Restic,
  { key, mayBeEmpty }: Upload,
  taskId?: TaskId,
): Promise<void> {
  work.onStep("dumping");
  const view = work.store.committed;
  const { dump, service } = commandsOf(view, key, work.nodeId) ?? {};
  if (dump === undefined || service === undefined)
    throw new FailedPreconditionError("its dump command was removed");
  const { container, template } = dumpTask(view, service, key, { ...work, taskId });
  const output = stream(work, container, {
    title: "the dump",
    command: whileInputIsOpen(shellCommand(dump)),
    variables: valuesToMask(work, template, dump),
    keepsInputOpen: true,
  });
  if ((await restic.writeFile(CONTENT_PATHS.dump, output)) === 0 && mayBeEmpty !== true)
    throw new FailedPreconditionError(
      "the dump is empty: its command must write to the standard output",
    );
}

/** The whole dump is in the helper by now, so a damaged backup loads nothing. */
export async function loadDump(
  work: Work,
  restic: Restic,
  key: string,
  taskId: TaskId,
): Promise<void> {
  work.onStep("loading the dump");
  const view = work.store.committed;
  const { load, service } = commandsOf(view, key, work.nodeId) ?? {};
  if (load === undefined || service === undefined)
    throw new FailedPreconditionError("its load command was removed");
  const { container, template } = dumpTask(view, service, key, { ...work, taskId });
  await run(work, container, {
    title: "loading the dump",
    command: shellCommand(load),
    variables: valuesToMask(work, template, load),
    input: restic.readFile(CONTENT_PATHS.dump),
  });
}

/** A task that the planner has chosen is known to mount the volume. */
function dumpTask(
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
