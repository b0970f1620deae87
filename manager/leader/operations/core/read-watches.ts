/** Finds the operations that watch the releases of stacks. */
import type { OperationFacts } from "../../../../shared/records/operation.js";
import type { RetryState } from "../../../../shared/records/watch.js";
import type { StoreView } from "../../../store/core/view.js";
import { runningOperations } from "./read-operations.js";

export const WATCH_KIND = "watch";

/** Finds the running watch of a stack. A stack has at most one. */
export function runningWatch(view: StoreView, stack: string): OperationFacts | undefined {
  return runningOperations(view, WATCH_KIND).find(
    ({ operation, watch }) => operation.Subject === stack && watch !== undefined,
  );
}

/** Finds the state of the running watch that follows an undo of the stack. */
export function runningRetry(view: StoreView, stack: string): RetryState | undefined {
  return runningOperations(view, WATCH_KIND).find(
    ({ operation, retry }) => operation.Subject === stack && retry !== undefined,
  )?.retry;
}
