/** Records what the operator has accepted for the time of some work. */
import { overlap, type Traffic, withFailover } from "../evidence.js";
import { RECOVERY_MS } from "../limits.js";
import { holdsWithin, type Site } from "../site/site.js";

export interface PlannedOutage {
  /** These visitors may be refused. */
  readonly refuses?: readonly Traffic[];
  /** The work may drain hosts, or restart the members of the database. */
  readonly takesHosts?: boolean;
  /** The notes switch to another host if they are on one of these. */
  readonly leaves?: readonly string[];
}

export async function withOutage<T>(
  { evidence, observer }: Site,
  { leaves = [], refuses = [], takesHosts = false }: PlannedOutage,
  work: () => Promise<T>,
): Promise<T> {
  const fromMs = Date.now();
  const result = await work();
  const endedMs = Date.now();
  if (refuses.length > 0 || leaves.length > 0 || takesHosts)
    await holdsWithin(RECOVERY_MS, () => observer.lookedMs > endedMs && observer.isWhole);
  const span = { fromMs, untilMs: Date.now() };
  evidence.excuse(refuses, "all", withFailover(span));
  if (evidence.placements.some((seen) => leaves.includes(seen.host) && overlap(seen, span)))
    evidence.switches.push(span);
  for (const gap of observer.membersAway.filter((away) => takesHosts && overlap(away, span)))
    evidence.absences.push({ ...gap, fromMs: Math.max(gap.fromMs, fromMs), cause: "operator" });
  return result;
}
