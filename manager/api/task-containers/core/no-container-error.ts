/** A task that has no container yet, or none any more. */
import { ClusterError } from "../../../../shared/errors/cluster-error.js";
import type { Task } from "../../../../shared/model/task.js";
import { taskName } from "../../../orchestration/explain/core/task-name.js";
import type { StoreView } from "../../../store/core/view.js";

export class NoContainerError extends ClusterError {
  readonly code = "not-found";

  constructor(view: StoreView, task: Task) {
    const { error, state } = task.status;
    const reason = error === undefined || error === "" ? "" : `: ${error}`;
    super(`task ${taskName(view, task)} has no container, its state is ${state}${reason}`);
  }
}
