/** Decides what the history of a stack stores and keeps, and to which release a rollback returns. */
import type { Release, ReleasedService } from "../../../../../shared/docker-api/release.js";
import { FailedPreconditionError } from "../../../../../shared/errors/cluster-error.js";
import {
  goesBack,
  hasFailed,
  hasWorked,
  RELEASES_KEPT,
} from "../../../../../shared/model/release.js";
import { canonicalText } from "../../../../../shared/model/stable-hash.js";
import type { Facts } from "../../../../../shared/records/record.js";

type Entry = Facts<"release">;

/** The releases of a stack, oldest first. */
export type History = readonly Entry[];

/**
 * Finds the release that undoes the last change. Rollbacks in a row go further back, and never return to
 * a release that one of them has undone.
 * @param digest the digest of the stack as it is now
 */
function defaultTarget(history: History, digest: string): Release | undefined {
  const latest = history.at(-1);
  if (latest === undefined) return undefined;
  const { release } = latest;
  if (!hasWorked(release)) {
    // A failed rollback is tried again. After a failed deployment the services may have rolled back by
    // themselves, so the target can equal the present stack.
    const retried = numbered(history, wantedBy(history, release))?.release;
    return retried ?? newestWorking(history, () => true);
  }
  // Other commands have changed the stack since its latest release.
  if (latest.digest !== digest) return release;
  // `skep deploy || skep rollback` must not go back a second time.
  if (release.UndoOf !== undefined) return release;
  const origin = originOf(history, latest);
  if (origin === undefined) return undefined;
  const presentEffects = [effectOf(latest), effectOf(origin)];
  const differsFromPresent = (entry: Entry): boolean => !presentEffects.includes(effectOf(entry));
  return newestWorking(
    history,
    (entry) => differsFromPresent(entry) && differsFromPresent(originOf(history, entry) ?? entry),
  );
}

/** Follows a chain of rollbacks to the release that a deployment made. The result is undefined if that release has expired. */
function originOf(history: History, entry: Entry | undefined): Entry | undefined {
  const target = entry?.release.RollbackOf;
  return target === undefined ? entry : originOf(history, numbered(history, target));
}

/**
 * Finds the release to which an automatic undo returns: the release that the stack had before the failures at
 * the end of its history. That release need not be known to have worked.
 */
export function undoTarget(history: History): Release | undefined {
  const failed = history.at(-1);
  const index = history.slice(0, -1).findLastIndex(({ digest }) => digest === failed?.formerDigest);
  const start = history[index]?.release;
  if (start === undefined || (failed !== undefined && goesBack(failed.release)))
    return defaultTarget(history, failed?.digest ?? "");
  if (history[index]?.isAccepted === true) return start;
  const untilStart = history.slice(0, index + 1);
  if (hasFailed(start)) return undoTarget(untilStart);
  // A rollback to canaries would promote them. An earlier release will do if it differs in nothing else.
  const stable = untilStart.findLast(
    ({ release }) =>
      !hasFailed(release) && release.Services.every(({ HasCanaries }) => HasCanaries !== true),
  )?.release;
  const isSame =
    stable?.Services.length === start.Services.length &&
    start.Services.every(
      ({ Digest, HasCanaries }) =>
        HasCanaries === true || stable.Services.some((service) => service.Digest === Digest),
    );
  return isSame ? stable : undefined;
}

/** Finds the newest wanted release that has worked. The releases that a rollback has undone are skipped. */
function newestWorking(history: History, isWanted: (entry: Entry) => boolean): Release | undefined {
  let limit = Infinity;
  for (const entry of history.toReversed()) {
    const { release } = entry;
    if (release.Number > limit) continue;
    if (hasWorked(release) && isWanted(entry)) return release;
    limit = wantedBy(history, release) ?? limit;
  }
  return undefined;
}

/** Returns the number of a rollback's target. If the rollback has failed and its target never worked, the target is given up. */
function wantedBy(history: History, { Outcome, RollbackOf }: Release): number | undefined {
  const target = numbered(history, RollbackOf)?.release;
  return Outcome === "failed" && target && !hasWorked(target) ? undefined : RollbackOf;
}

/**
 * Returns a text that is equal for two releases to which a rollback has the same effect. A rollback restores no
 * migrations, and the number of replicas only where the file sets it.
 */
function effectOf({ digest, release: { Files, IsTooLarge, Services, Source } }: Entry): string {
  if (IsTooLarge === true) return digest;
  const replicas = new Map(Source?.Services.map(({ Name, Replicas }) => [Name, Replicas]));
  const restored = Services.filter(({ RunsOnce }) => RunsOnce !== true);
  return canonicalText([
    restored.map(({ Digest, Name }) => [Digest, replicas.get(Name) ?? "any"]),
    Files,
  ]);
}

function numbered(history: History, number: number | undefined): Entry | undefined {
  return history.find(({ release }) => release.Number === number);
}

/** @throws FailedPreconditionError with the reason why there is no such target */
export function chooseTarget(
  history: History,
  {
    digest,
    stack,
    to,
  }: { readonly stack: string; readonly digest: string; readonly to: number | undefined },
): Release {
  if (history.length === 0)
    throw new FailedPreconditionError(
      `stack ${stack} has no releases: the next \`skep deploy\` or \`skep stack deploy\` stores one`,
    );
  const target = to === undefined ? defaultTarget(history, digest) : numbered(history, to)?.release;
  if (target === undefined) {
    const missing =
      to === undefined
        ? "earlier release that is known to have worked, and that no rollback has undone"
        : `release ${to}`;
    throw new FailedPreconditionError(
      `stack ${stack} has no ${missing}: choose one from \`skep history -p ${stack}\``,
    );
  }
  if (target.IsTooLarge === true)
    throw new FailedPreconditionError(
      `release ${target.Number} of ${stack} was too large to be stored: deploy its source instead`,
    );
  // A rollback to it would remove the whole stack.
  if (target.Services.length === 0)
    throw new FailedPreconditionError(`release ${target.Number} of ${stack} has no services`);
  return target;
}

/** Whether other commands have changed the stack. A return to the last release that worked does not count. */
export function isUnrecorded(history: History, digest: string): boolean {
  const known = [history.at(-1), numbered(history, newestWorking(history, () => true)?.Number)];
  return known.every((entry) => entry?.digest !== digest);
}

/** Whether the stack still has this release, and no client has seen how the release turned out. */
export function isUnconfirmed(latest: Entry, digest: string): boolean {
  return latest.digest === digest && !hasWorked(latest.release) && !hasFailed(latest.release);
}

/**
 * Whether the stack is what remains of a release that has failed, or was taken back in part. Its tasks may
 * all run, although its routes do not answer or its versions do not fit each other.
 * @param rolledBack the names of the services whose last update was a rollback
 */
export function remainsOfFailure(
  history: History,
  present: readonly ReleasedService[],
  rolledBack: readonly string[],
): boolean {
  const deployed = history.findLast(
    ({ release }) => release.Outcome !== "found" || hasWorked(release),
  )?.release;
  if (deployed === undefined || hasWorked(deployed)) return false;
  return (
    hasFailed(deployed) ||
    deployed.Services.some(
      ({ Digest, HasCanaries, Name }) =>
        (HasCanaries === true || rolledBack.includes(Name)) &&
        !present.some((service) => service.Digest === Digest),
    )
  );
}

/** Whether a deployment that has changed nothing is worth a release. A new commit alone is not. */
export function addsToHistory(history: History, { digest, release }: Entry): boolean {
  const latest = history.at(-1);
  if (latest?.digest !== digest || hasFailed(release)) return true;
  if (hasWorked(release) && !hasWorked(latest.release)) return true;
  const last = latest.release;
  if (release.RollbackOf !== undefined)
    return release.RollbackOf !== last.Number && release.RollbackOf !== last.RollbackOf;
  const sourceWithoutCommit = ({ Source }: Release): string =>
    canonicalText({ ...Source, Commit: "" });
  return sourceWithoutCommit(release) !== sourceWithoutCommit(last);
}

/** Lists the releases that are too old to keep. However many deployments fail, the release that undoes them stays. */
export function expiredReleases(history: History): Release[] {
  const target = defaultTarget(history, history.at(-1)?.digest ?? "");
  return history
    .slice(0, -RELEASES_KEPT)
    .map(({ release }) => release)
    .filter((release) => release !== target);
}
