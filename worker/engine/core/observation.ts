/** A task's state as observed on its engine. */
import type { FailedCheck } from "../../../shared/model/container-health.js";
import type { PublishedPort } from "../../../shared/model/task.js";

export const HEALTH_STATES = ["none", "starting", "healthy", "unhealthy"] as const;
/** `none`: the container has no health check. */
export type Health = (typeof HEALTH_STATES)[number];

export type TaskObservation =
  | { readonly kind: "absent" }
  | { readonly kind: "created"; readonly containerId: string }
  | {
      readonly kind: "running";
      readonly containerId: string;
      readonly pid: number;
      readonly health: Health;
      /** The last health check, while the container is unhealthy. */
      readonly failedCheck?: FailedCheck;
      readonly ports: readonly PublishedPort[];
    }
  /** An exited container has no health: engines call every one with a check unhealthy. */
  | {
      readonly kind: "exited";
      readonly containerId: string;
      /** As in a shell, the code is 128 plus the signal's number if a signal ended the process. */
      readonly exitCode: number;
      /** Details that the exit code does not contain, such as an OOM kill. */
      readonly reason?: string;
    };

/** The engine has no container or process of the task. */
export const ABSENT: TaskObservation = { kind: "absent" };
