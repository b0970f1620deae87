/** The sentences about archives and restored copies, for `skep backup ls` and the dashboard. */
import type { BackupStatus } from "../docker-api/backups.js";

/** Returns a sentence for each span of time to which the volume can be restored. */
export function describeSpans(
  { Archive, Name }: Pick<BackupStatus, "Archive" | "Name">,
  formatTime: (atMs: number) => string,
): string[] {
  if (Archive === undefined) return [];
  if (Archive.Spans.length === 0) return [`The archive of ${Name} has no full backup yet.`];
  return Archive.Spans.map(({ From, Reached, To }) => {
    const start = `${Name} can be restored to any time from ${formatTime(Date.parse(From))}`;
    if (To !== undefined && Reached !== undefined)
      return `${start} to ${formatTime(Date.parse(Reached))}. It may reach up to ${formatTime(Date.parse(To))}, which only a restore can tell.`;
    if (To !== undefined) return `${start} to ${formatTime(Date.parse(To))}.`;
    // The archive may have begun to fail since its last report, so no span is said to last until now.
    if (Reached === undefined) return `${start} to its last archived commit.`;
    return `${start} to ${formatTime(Date.parse(Reached))}. Later times follow as they are archived.`;
  });
}

/**
 * Returns the parts of one sentence.
 * @param name stands for the copy's service, as text or as a link
 */
export function describeRestoredCopy<Name>(
  { IsRunning, Source }: NonNullable<BackupStatus["RestoredCopy"]>,
  name: Name,
): (Name | string)[] {
  return ["The restored copy ", name, IsRunning ? ` has ${Source}.` : " has stopped."];
}
