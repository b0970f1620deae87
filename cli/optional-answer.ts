/** Handles the failures of requests that a command expects, such as a missing object. */
import { ClusterError } from "../shared/errors/cluster-error.js";
import { DaemonResponseError } from "./errors.js";

const HTTP_NOT_FOUND = 404;

const FAILURES = {
  missing: (error: unknown): boolean =>
    error instanceof DaemonResponseError && error.httpStatus === HTTP_NOT_FOUND,
  /** The manager has an earlier release, which lacks the route. */
  "unknown-route": isUnknownRoute,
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
