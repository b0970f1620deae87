/** What `skep backup ls` prints below its table: the spans of archives, and restored copies. */
import type { BackupStatus } from "../../../shared/docker-api/backups.js";
import { printable } from "../../../shared/printable-text.js";
import { type CommandContext, printLine } from "../../context.js";

export async function printPointsInTime(
  { stdout }: CommandContext,
  volumes: readonly BackupStatus[],
): Promise<void> {
  const shown = volumes.filter(
    ({ Archive, RestoredCopy }) => (Archive ?? RestoredCopy) !== undefined,
  );
  if (shown.length === 0) return;
  const { describeTime } = await import("../../flags/typed-time.js");
  const time = (text: string): string => describeTime(Date.parse(text));
  for (const { Archive, Name, RestoredCopy } of shown) {
    const lines = [""];
    if (Archive?.Spans.length === 0) lines.push(`The archive of ${Name} has no full backup yet.`);
    for (const { From, To } of Archive?.Spans ?? [])
      lines.push(
        `${Name} can be restored to any time from ${time(From)} to ${To === undefined ? "now" : time(To)}.`,
      );
    if (RestoredCopy !== undefined) {
      const { IsRunning, ServiceName, Source } = RestoredCopy;
      const state = IsRunning ? `has ${Source}` : "has stopped";
      lines.push(
        `The restored copy ${ServiceName} ${state}. To remove it: skep service rm ${ServiceName}`,
      );
    }
    for (const line of lines) printLine(stdout, printable(line));
  }
}
