/** Turns the volumes of a command line into one operation for each group. */
import type { BackupStatus, BegunOperation } from "../../../shared/docker-api/backups.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import type { CommandContext } from "../../context.js";
import { PartialFailureError } from "../../errors.js";

/** The members of one group that the user has named. */
export type Group = readonly [string, ...string[]];

export function inGroups(keys: readonly string[], known: readonly BackupStatus[]): Group[] {
  const groups = new Map<string, Group>();
  for (const key of new Set(keys)) {
    const first = known.find(({ Group }) => Group?.includes(key))?.Group?.[0] ?? key;
    const named = groups.get(first);
    groups.set(first, named ? [...named, key] : [key]);
  }
  return [...groups.values()];
}

/** @throws PartialFailureError after all groups have had their turn */
export async function forEachGroup(
  { interrupted }: CommandContext,
  groups: readonly Group[],
  operate: (group: Group) => Promise<BegunOperation>,
): Promise<void> {
  const pending = [...groups];
  const failures = new Set<string>();
  for (const group of pending) {
    try {
      const { Volumes = [] } = await operate(group);
      // A leader of release 0.3 takes only the first volume of a request.
      const [next, ...rest] = group.slice(1).filter((key) => !Volumes.includes(key));
      if (next !== undefined) pending.push([next, ...rest]);
    } catch (error) {
      if (interrupted.aborted || !(error instanceof ClusterError)) throw error;
      failures.add(error.message);
    }
  }
  if (failures.size > 0) throw new PartialFailureError([...failures]);
}
