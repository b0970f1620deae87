/**
 * Finds the service that took a host's memory. The kernel would kill the largest process, which is
 * often a healthy neighbour of a service with many small ones. Here all processes of a service count
 * together, and growth counts more than size.
 */

/** The memory that a task has had since its start-up counts this much. Growth counts fully. */
const SETTLED_WEIGHT = 0.25;
/**
 * The excess of an essential task counts this much. It is not zero, because a database can leak
 * too.
 */
const ESSENTIAL_WEIGHT = 0.25;
/** A start-up has ended when the task grows by less than this factor between two samples. */
const SETTLED_GROWTH = 1.02;

export interface MemoryUser {
  /** The id of its service, or the cgroup of a container that is no task. */
  readonly owner: string;
  readonly usedBytes: number;
  /** The memory that the container used at the end of its start-up; 0 before that. */
  readonly settledBytes: number;
  readonly reservedBytes: number;
  readonly isEssential: boolean;
}

/** @returns the `owner` with the largest excess; undefined if all stay within their reservations */
export function findCulprit(users: readonly MemoryUser[]): string | undefined {
  const byOwner = new Map<string, number>();
  for (const user of users) byOwner.set(user.owner, (byOwner.get(user.owner) ?? 0) + blameOf(user));
  const blamed = [...byOwner].filter(([, blame]) => blame > 0);
  blamed.sort(([a, blameA], [b, blameB]) => blameB - blameA || (a < b ? -1 : 1));
  return blamed[0]?.[0];
}

export function hasSettled(beforeBytes: number, nowBytes: number): boolean {
  return nowBytes < beforeBytes * SETTLED_GROWTH;
}

function blameOf({ isEssential, reservedBytes, settledBytes, usedBytes }: MemoryUser): number {
  const usualBytes = Math.min(settledBytes, usedBytes) * (1 - SETTLED_WEIGHT);
  const excessBytes = Math.max(0, usedBytes - Math.max(reservedBytes, usualBytes));
  return isEssential ? excessBytes * ESSENTIAL_WEIGHT : excessBytes;
}
