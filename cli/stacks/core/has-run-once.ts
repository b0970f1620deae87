/** Recognizes a service without `restart` that has run once. Its spec says that it is restarted, so only its tasks show it. */
import type { Task } from "../../../shared/docker-api/task.js";

/** @param tasks all tasks of one service */
export function hasRunOnce(tasks: readonly Task[]): boolean {
  return (
    tasks.some(({ Status }) => Status.State === "complete") &&
    tasks.every(({ DesiredState }) => DesiredState === "shutdown")
  );
}
