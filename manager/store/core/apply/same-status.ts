/** Detects repeated status reports: agents resend all statuses after every reconnect. */
import { isSameRole } from "../../../../shared/model/primary.js";
import { isSameAnswers } from "../../../../shared/model/route-answers.js";
import type { PublishedPort, TaskStatus } from "../../../../shared/model/task.js";

/** Ignores the time of the observation. */
export function sameStatus(a: TaskStatus, b: TaskStatus): boolean {
  return (
    a.state === b.state &&
    a.message === b.message &&
    a.error === b.error &&
    a.notReady?.reason === b.notReady?.reason &&
    a.notReady?.isOverdue === b.notReady?.isOverdue &&
    isSameRole(a.role, b.role) &&
    isSameAnswers(a.answers, b.answers) &&
    sameContainer(a, b) &&
    samePorts(a.ports ?? [], b.ports ?? [])
  );
}

export function sameContainer(a: TaskStatus, b: TaskStatus): boolean {
  return (
    a.container?.containerId === b.container?.containerId &&
    a.container?.pid === b.container?.pid &&
    a.container?.exitCode === b.container?.exitCode &&
    a.container?.isUnhealthy === b.container?.isUnhealthy
  );
}

function samePorts(a: readonly PublishedPort[], b: readonly PublishedPort[]): boolean {
  return (
    a.length === b.length &&
    a.every((port, index) => {
      const other = b[index];
      return (
        port.protocol === other?.protocol &&
        port.targetPort === other.targetPort &&
        port.publishedPort === other.publishedPort
      );
    })
  );
}
