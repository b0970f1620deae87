/**
 * Assertions for programming errors. A bug, be it a failed assertion or a `TypeError`, ends the
 * operation in which it occurs, and is always reported (`bugs.ts`).
 *
 * A request, a session, a command of the log, a step of a task and one pass of a reconciler or a cleaner can fail alone.
 * Their `catch` logs the error and goes on, since a bug that depends on an input or on the replicated
 * state would otherwise end every daemon that meets it, and each leader in turn. Anywhere else, as
 * in Raft, the state in memory cannot be trusted afterwards: the error rises and ends the process.
 */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** Makes a `switch` exhaustive: a new member of the union breaks the build here. */
export function assertNever(value: never): never {
  throw new AssertionError(`unhandled case: ${JSON.stringify(value)}`);
}
