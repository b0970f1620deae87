/** Why a service is rolled back. `user-abort` and `canary-errors` end a hold at canaries. */
export type RollbackCause = "canary-errors" | "failed-tasks" | "not-ready" | "user" | "user-abort";
