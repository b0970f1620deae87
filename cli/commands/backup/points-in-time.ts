/** What `skep backup ls` prints below its table: the spans of archives, and restored copies. */
import type { BackupStatus } from "../../../shared/docker-api/backups.js";
import { describeRestoredCopy, describeSpans } from "../../../shared/model/archive-text.js";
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
  for (const volume of shown) {
    const lines = ["", ...describeSpans(volume, describeTime)];
    if (volume.RestoredCopy !== undefined) {
      const { ServiceName } = volume.RestoredCopy;
      const sentence = describeRestoredCopy(volume.RestoredCopy, ServiceName).join("");
      lines.push(`${sentence} To remove it: skep service rm ${ServiceName}`);
    }
    for (const line of lines) printLine(stdout, printable(line));
  }
}
