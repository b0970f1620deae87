/** The engine's view of `worker/protection/`, which keeps containers from taking their whole host. */
import type { TaskId } from "../../../shared/model/ids.js";
import type { TaskRun } from "../engine.js";
import type { ContainerInspect } from "./container-state.js";
import type { EngineInfo } from "./engine-description.js";

/** A task's own limit of processes and its own score take precedence. */
export interface Confinement {
  readonly cgroupParent?: string;
  readonly pids?: number;
  readonly oomScore?: number;
}

export interface Confiner {
  /** The engine's name for the cgroup of all tasks. */
  readonly cgroupParent: string | undefined;
  engineDescribed(info: EngineInfo): Promise<void>;
  /** Called before the task's container is created. */
  confine(run: TaskRun): Confinement;
  inspected(taskId: TaskId, container: ContainerInspect): void;
}
