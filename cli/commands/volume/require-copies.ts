/** Explains the answer of a manager whose release has no records of volumes and their copies. */
import { DaemonResponseError, UsageError } from "../../errors.js";

/** @throws UsageError the manager, or the leader behind it, lacks the route */
export async function requireCopies<T>(purpose: string, answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (cause) {
    if (!isUnknownRoute(cause)) throw cause;
    throw new UsageError(
      `the managers need a newer release of Skep to ${purpose}: see 'skep cluster upgrade --help'`,
      { cause },
    );
  }
}

export function isUnknownRoute(error: unknown): boolean {
  return error instanceof DaemonResponseError && error.daemonCode === "unknown-route";
}
