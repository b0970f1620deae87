/** Chooses the task in which a dump runs. The policy is that of the newest spec, and a task may be older. */
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { NodeId } from "../../shared/model/ids.js";
import { localVolumes } from "../../shared/model/local-volumes.js";
import { type Service, serviceName } from "../../shared/model/service.js";
import { shouldRun } from "../../shared/model/task-state.js";
import { hostAccessOf } from "../node-access/host-access.js";
import type { TaskContainer } from "../node-access/tunnels/task-exec.js";
import type { StoreView } from "../store/core/view.js";
import { containerOf } from "./helper-services.js";

/** @throws FailedPreconditionError */
export function dumpContainer(
  view: StoreView,
  service: Service,
  volume: string,
  nodeId: NodeId,
): TaskContainer {
  const newest = view.revision(service.id, service.revision)?.template ?? {};
  // Only a spec with access to the host, and so its command, is certain to be an administrator's.
  const isTrusted = hostAccessOf(newest) !== undefined;
  let because = "";
  for (const task of view.tasksOfService(service.id)) {
    const container = containerOf(task);
    if (container?.nodeId !== nodeId || !shouldRun(task.desired)) continue;
    const template = view.revision(service.id, task.revision)?.template ?? {};
    const access = isTrusted ? undefined : hostAccessOf(template);
    const obstacle = localVolumes(template).includes(volume) ? access : `do not mount ${volume}`;
    if (obstacle === undefined) return container;
    because = `: its update is not finished, and the earlier tasks ${obstacle}`;
  }
  throw new FailedPreconditionError(
    `service ${serviceName(service.frame)} has no running task for the dump${because}`,
  );
}
