/** The engine's view of `worker/volumes/pool/`, whose volumes need work before a container can have them. */
import type { TaskTemplate } from "../../../shared/model/assignment.js";
import type { ContainerConfig } from "./container-config.js";

/** Each method throws `TaskRefusedError` if the task cannot have its volumes. */
export interface VolumeProvider {
  /**
   * Creates the missing volumes that shall have a standby.
   * @returns the configuration with which the container is created
   * @throws EngineResponseError the engine lacks the image
   */
  beforeCreate(
    template: TaskTemplate,
    config: ContainerConfig,
    signal: AbortSignal,
  ): Promise<ContainerConfig>;
  beforeStart(containerId: string, signal: AbortSignal): Promise<void>;
}
