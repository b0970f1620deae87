/** The sentences about archives and restored copies, for `skep backup ls` and the dashboard. */
import type { BackupStatus } from "../docker-api/backups.js";

/** Returns a sentence for each span of time to which the volume can be restored. */
export function describeSpans(
  { Archive, Name }: Pick<BackupStatus, "Archive" | "Name">,
  formatTime: (atMs: number) => string,
): string[] {
  if (Archive === undefined) return [];
  if (Archive.Spans.length === 0) return [`The archive of ${Name} has no full backup yet.`];
  return Archive.Spans.map(({ From, To }) => {
    const from = formatTime(Date.parse(From));
    const to = To === undefined ? "now" : formatTime(Date.parse(To));
    return `${Name} can be restored to any time from ${from} to ${to}.`;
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
