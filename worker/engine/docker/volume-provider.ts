/** The engine's view of `worker/volumes/`, where some volumes need work before a container can have them. */
import type { TaskId } from "../../../shared/model/ids.js";
import type { TaskRun } from "../engine.js";
import type { ContainerConfig } from "./container-config.js";

export type ProvidedTask = Pick<TaskRun, "taskId" | "template">;

/** Each method throws `TaskRefusedError` if the task cannot have its volumes. */
export interface VolumeProvider {
  /**
   * Creates the missing volumes that the engine cannot create by itself.
   * @returns the configuration with which the container is created
   * @throws EngineResponseError the engine lacks the image
   */
  beforeCreate(
    task: ProvidedTask,
    config: ContainerConfig,
    signal: AbortSignal,
  ): Promise<ContainerConfig>;
  beforeStart(taskId: TaskId, containerId: string, signal: AbortSignal): Promise<void>;
  /** The task is being removed. */
  forget?(taskId: TaskId): void;
}
