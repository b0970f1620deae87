/** Says why a service was rolled back, in any format of the state. */
import { earlierRollbackCause } from "./earlier-releases.js";
import type { RollbackCause } from "./rollback-cause.js";
import type { UpdateProgress } from "./service.js";

function wasAborted(update: UpdateProgress): boolean {
  const cause = causeOf(update);
  return cause === "user-abort" || cause === "canary-errors" || cause === "canary-timeout";
}

/** Whether the message has details of the cause that no ended task shows. */
export function keepsMessage(update: UpdateProgress): boolean {
  return wasAborted(update) || update.cause === "not-ready" || update.cause === "cannot-start";
}

export function wasRequestedByUser(update: UpdateProgress): boolean {
  const cause = causeOf(update);
  return cause === "user" || cause === "user-abort";
}

function causeOf({ cause, message }: UpdateProgress): RollbackCause | undefined {
  return cause ?? earlierRollbackCause(message);
}
