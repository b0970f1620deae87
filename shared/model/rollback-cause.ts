/**
 * Why a service is rolled back. An update with canaries replaces a few tasks first, and then waits
 * until they are promoted. `canary-errors`, `canary-timeout` and `user-abort` end that wait.
 */
export type RollbackCause =
  // The canaries answered with errors, or crashed.
  | "canary-errors"
  // The canaries were not promoted in time.
  | "canary-timeout"
  // A node rejected a new task, or the new tasks cannot be placed.
  | "cannot-start"
  // More new tasks failed than the update allows.
  | "failed-tasks"
  // A new task did not become ready in time, or the updated service has no primary.
  | "not-ready"
  // A user asked for the rollback.
  | "user"
  // A user asked for the rollback while the update waited at its canaries.
  | "user-abort";
