/** Decides what the history of a stack stores and keeps, and to which release a rollback returns. */
import type { Release, ReleasedService } from "../../../shared/docker-api/release.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { hasFailed, hasWorked, RELEASES_KEPT } from "../../../shared/model/release.js";
import { canonicalText } from "../../../shared/model/stable-hash.js";
import type { Facts } from "../../../shared/records/record.js";

type Entry = Facts<"release">;

/** Oldest first. */
export type History = readonly Entry[];

/**
 * The release that undoes the last change. Rollbacks in a row go further back, and never return to
 * what one of them has undone.
 * @param digest of the stack as it is now
 */
function defaultTarget(history: History, digest: string): Release | undefined {
  const latest = history.at(-1);
  if (latest === undefined) return undefined;
  const { release } = latest;
  // The services may have rolled back by themselves, so the target can equal the present stack.
  if (!hasWorked(release))
    return (
      numbered(history, wantedBy(history, release))?.release ?? newestWorking(history, () => true)
    );
  if (latest.digest !== digest) return release;
  // `skep deploy || skep rollback` must not go back a second time.
  if (release.UndoOf !== undefined) return release;
  const origin = originOf(history, latest);
  if (origin === undefined) return undefined;
  const present = [effectOf(latest), effectOf(origin)];
  return newestWorking(history, (entry) =>
    [entry, originOf(history, entry) ?? entry].every((one) => !present.includes(effectOf(one))),
  );
}

/** The release at which a chain of rollbacks ends, unless it has expired. */
function originOf(history: History, entry: Entry | undefined): Entry | undefined {
  const target = entry?.release.RollbackOf;
  return target === undefined ? entry : originOf(history, numbered(history, target));
}

/** The release from which the failures at the end of the history began, even if it is not known to have worked. */
export function undoTarget(history: History): Release | undefined {
  const failed = history.at(-1);
  const at = history.slice(0, -1).findLastIndex(({ digest }) => digest === failed?.formerDigest);
  const start = history[at]?.release;
  if (start === undefined || failed?.release.RollbackOf !== undefined)
    return defaultTarget(history, failed?.digest ?? "");
  if (history[at]?.isAccepted === true) return start;
  if (hasFailed(start)) return undoTarget(history.slice(0, at + 1));
  // A rollback to canaries would promote them. An earlier release will do if it differs in nothing else.
  const stable = history
    .slice(0, at + 1)
    .findLast(
      ({ release }) =>
        !hasFailed(release) && release.Services.every(({ HasCanaries }) => HasCanaries !== true),
    )?.release;
  const isSame =
    stable?.Services.length === start.Services.length &&
    start.Services.every(
      ({ Digest, HasCanaries }) =>
        HasCanaries === true || stable.Services.some((one) => one.Digest === Digest),
    );
  return isSame ? stable : undefined;
}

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

/** The target of a rollback. One that has never worked is given up when the rollback to it fails. */
function wantedBy(history: History, { Outcome, RollbackOf }: Release): number | undefined {
  const target = numbered(history, RollbackOf)?.release;
  return Outcome === "failed" && target && !hasWorked(target) ? undefined : RollbackOf;
}

/** What a rollback restores: no migrations, and the number of replicas only where the file sets it. */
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
      to === undefined ? "earlier release that is known to have worked" : `release ${to}`;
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

/** Whether other commands have changed the stack, other than by undoing a release that did not work. */
export function isUnrecorded(history: History, digest: string): boolean {
  const known = [history.at(-1), numbered(history, newestWorking(history, () => true)?.Number)];
  return known.every((entry) => entry?.digest !== digest);
}

/** Whether no client has seen how this release, which the stack still has, turned out. */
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
        !present.some((one) => one.Digest === Digest),
    )
  );
}

/** Whether a deployment that has changed nothing is worth a release. A new commit alone is not. */
export function addsToHistory(history: History, { digest, release }: Entry): boolean {
  const latest = history.at(-1);
  if (latest?.digest !== digest || hasFailed(release)) return true;
  if (hasWorked(release) && !hasWorked(latest.release)) return true;
  const { Number, RollbackOf } = latest.release;
  if (release.RollbackOf !== undefined) return ![Number, RollbackOf].includes(release.RollbackOf);
  const reading = ({ Source }: Release): string => canonicalText({ ...Source, Commit: "" });
  return reading(release) !== reading(latest.release);
}

/** However many deployments fail, the release that undoes them stays. */
export function expiredReleases(history: History): Release[] {
  const target = defaultTarget(history, history.at(-1)?.digest ?? "");
  return history
    .slice(0, -RELEASES_KEPT)
    .map(({ release }) => release)
    .filter((release) => release !== target);
}
