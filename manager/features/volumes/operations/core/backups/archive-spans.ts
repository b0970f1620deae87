/** Chooses the span of an archive that has a point in time. */
import { formatUtc } from "../../../../../../shared/model/timestamp.js";
import type { Archive, ArchiveSpan } from "../../../../../../shared/records/backups.js";
import { fail } from "../../../../../leader/operations/core/step.js";

/** The span that gets every new commit. */
export function openSpan({ spans }: Archive): ArchiveSpan | undefined {
  return spans.find(({ toMs }) => toMs === undefined);
}

export function spanAt({ spans }: Archive, atMs: number): ArchiveSpan | undefined {
  return spans.findLast(({ fromMs, toMs = Infinity }) => fromMs <= atMs && atMs <= toMs);
}

/**
 * The span of a restore that was accepted. It may have closed since, at an earlier time than its last
 * commit, so only the restore itself can tell whether it has the time.
 */
export function acceptedSpan(archive: Archive, untilMs: number | undefined): ArchiveSpan {
  const begun = archive.spans.findLast(({ fromMs }) => fromMs <= (untilMs ?? Infinity));
  return begun ?? chooseSpan(archive, untilMs);
}

/** Whether the span is known to have all commits up to the time, even if it has no later one. */
export function hasAllCommits(
  { reachedMs, toMs }: ArchiveSpan,
  untilMs: number | undefined,
): boolean {
  if (untilMs === undefined) return toMs !== undefined;
  return untilMs <= (reachedMs ?? toMs ?? -Infinity);
}

/** Without a time, the newest span. @throws FailedPreconditionError */
export function chooseSpan(archive: Archive, untilMs: number | undefined): ArchiveSpan {
  const { spans } = archive;
  const newest = spans.at(-1) ?? fail("the archive has no full backup yet: see `skep backup ls`");
  if (untilMs === undefined) return newest;
  const span = spanAt(archive, untilMs);
  if (span !== undefined) return span;
  const covered = spans.map(
    ({ fromMs, reachedMs, toMs }) =>
      `from ${formatUtc(fromMs)} to ${toMs === undefined ? "its last archived commit" : formatUtc(reachedMs ?? toMs)}`,
  );
  return fail(
    `the archive cannot be restored to ${formatUtc(untilMs)}: it reaches ${covered.join(", and ")}. For a dump of another time, give its --id`,
  );
}
