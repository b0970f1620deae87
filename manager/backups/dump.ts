/** Runs the dump of a policy. The policy is that of the newest spec, and a task may be older. */
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { NodeId } from "../../shared/model/ids.js";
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
import { stream } from "./helper-commands.js";
import { containerOf } from "./helper-services.js";
import type { Restic } from "./restic.js";
import type { Work } from "./work.js";

/** restic only reads a finished dump, so it cannot store a part of one as a good snapshot. */
export async function writeDump(work: Work, restic: Restic, key: string): Promise<void> {
  work.onStep("dumping");
  const view = work.store.committed;
  const { dump, service } = commandsOf(view, key, work.nodeId) ?? {};
  if (dump === undefined || service === undefined)
    throw new FailedPreconditionError("its dump command was removed");
  const output = stream(work, dumpContainer(view, service, key, work.nodeId), {
    title: "the dump",
    command: whileInputIsOpen(shellCommand(dump)),
    keepsInputOpen: true,
  });
  if ((await restic.writeFile(CONTENT_PATHS.dump, output)) === 0)
    throw new FailedPreconditionError(
      "the dump is empty: its command must write to the standard output",
    );
}

function dumpContainer(
  view: StoreView,
  service: Service,
  key: string,
  nodeId: NodeId,
): TaskContainer {
  const newest = view.revision(service.id, service.revision)?.template ?? {};
  // Only a spec with access to the host, and so its command, is certain to be an administrator's.
  const isTrusted = hostAccessOf(newest) !== undefined;
  const volume = findVolume(view, key);
  const mounting = volume ? tasksOfVolume(view, volume) : [];
  let because = "";
  for (const task of view.tasksOfService(service.id)) {
    const container = containerOf(task);
    if (container?.nodeId !== nodeId || !shouldRun(task.desired)) continue;
    const template = view.revision(service.id, task.revision)?.template ?? {};
    const access = isTrusted ? undefined : hostAccessOf(template);
    const obstacle = mounting.some(({ id }) => id === task.id) ? access : `do not mount ${key}`;
    if (obstacle === undefined) return container;
    if (task.revision !== service.revision)
      because = `: its update is not finished, and the earlier tasks ${obstacle}`;
  }
  throw new FailedPreconditionError(
    `service ${serviceName(service.frame)} has no running task for the dump${because}`,
  );
}
