/** Explains the answer of a manager whose release has no records of volumes and their copies. */
import { UsageError } from "../../errors.js";
import { isUnknownRoute } from "../../optional-answer.js";

/** @throws UsageError if the manager, or the leader behind it, lacks the route */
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
