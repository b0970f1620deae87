/** Handles the failures of requests that a command expects, such as a missing object. */
import { ClusterError, FailedPreconditionError } from "../shared/errors/cluster-error.js";
import { DaemonResponseError } from "./errors.js";

const HTTP_NOT_FOUND = 404;

const FAILURES = {
  missing: (error: unknown): boolean =>
    error instanceof DaemonResponseError && error.httpStatus === HTTP_NOT_FOUND,
  refused: (error: unknown): boolean => error instanceof DaemonResponseError,
  /** This includes a daemon that cannot be reached. */
  failed: (error: unknown): boolean => error instanceof ClusterError,
};

/** @returns undefined after this kind of failure; other kinds are thrown */
export async function unless<T>(
  failure: keyof typeof FAILURES,
  answer: Promise<T>,
): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (FAILURES[failure](error)) return undefined;
    throw error;
  }
}

export function isUnknownRoute(error: unknown): boolean {
  return error instanceof DaemonResponseError && error.daemonCode === "unknown-route";
}

/** Pass this to `catch` in a command that needs a route which earlier releases lack. */
export function explainOldManager(cause: unknown): never {
  if (!isUnknownRoute(cause)) throw cause;
  throw new FailedPreconditionError(
    "this manager has an earlier release: run `skep cluster upgrade` first",
    { cause },
  );
}
