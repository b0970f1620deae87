/** Why a service is rolled back. `user-abort`, `canary-errors` and `canary-timeout` end a hold at canaries. */
export type RollbackCause =
  | "canary-errors"
  | "canary-timeout"
  | "cannot-start"
  | "failed-tasks"
  | "not-ready"
  | "user"
  | "user-abort";
