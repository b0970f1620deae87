/** Which anonymous volumes belong to the tasks of this host, and which of the unused ones are kept. */
import { SECOND_MS } from "../../../shared/core/time.js";
import type { Mount } from "../../../shared/docker-api/mount.js";
import type { AnonymousVolume } from "../../../shared/docker-api/node-spec.js";
import {
  compareUse,
  isAnonymousMount,
  isSamePath,
  mountAt,
} from "../../../shared/model/volumes/anonymous-volumes.js";

/**
 * This label on a mount marks a volume that was taken over, as opposed to one that the user has
 * mounted by its name.
 */
export const INHERITED_LABEL = "skep.inherited";

/**
 * A volume remembers only its last few tasks: the managers look for the active tasks of a slot, and
 * the task history may have no limit.
 */
const TASKS_MAX = 4;
/** The unused copies of a slot and path that are kept for being recent: a release's, and its rollback's. */
const RECENT_COPIES = 2;

/** A database may take a moment before it writes its first file. */
const FIRST_WRITE_MS = 10 * SECOND_MS;

/** A task's container has a volume with a generated name. */
export interface VolumeUse extends Omit<AnonymousVolume, "Tasks"> {
  readonly taskId: string;
  readonly isRunning: boolean;
  /** By the wall clock. Absent if the container has not started. */
  readonly startedAtMs?: number;
  /** The service names the volume as its source, so only the user may remove it. */
  readonly isNamed: boolean;
}

/** @returns the known volumes with what containers say about them, ordered by name */
export function followUses(
  known: readonly AnonymousVolume[],
  uses: readonly VolumeUse[],
): AnonymousVolume[] {
  const volumes = new Map(known.map((volume) => [volume.Name, volume]));
  for (const use of uses.toSorted(latestLast)) {
    const { isNamed: _named, isRunning: _running, startedAtMs: _started, taskId, ...facts } = use;
    const before = volumes.get(use.Name) ?? { ...facts, Tasks: [] };
    const others = before.Tasks.filter((id) => id !== taskId);
    volumes.set(use.Name, {
      ...before,
      Tasks: [taskId, ...others].slice(0, TASKS_MAX),
      UsedAt: compareUse(use, before) > 0 ? use.UsedAt : before.UsedAt,
    });
  }
  for (const { isNamed, Name } of uses) if (isNamed) volumes.delete(Name);
  return [...volumes.values()].sort((a, b) => (a.Name < b.Name ? -1 : 1));
}

/** What a look at the files of a volume has found. */
export interface VolumeContent {
  readonly isEmpty: boolean;
  /** The last change of any file or directory, by the wall clock. */
  readonly changedAtMs: number;
}

/**
 * How long the volume's container has had to write to it. One that has ended will write no more, however short its run was.
 * @param uses of one volume
 */
export function runningTimeMs(uses: readonly VolumeUse[], wallMs: number): number {
  if (uses.every((use) => !use.isRunning && use.startedAtMs !== undefined)) return Infinity;
  const running = uses.find(({ isRunning }) => isRunning);
  return wallMs - (running?.startedAtMs ?? wallMs);
}

/**
 * Notes whether a task has written to the volume. The files that the engine has copied from the image do not count.
 * @param content undefined if it cannot be read, or has too many files
 * @param ranForMs the result of `runningTimeMs`, or `never` if no container with it has started yet
 */
export function withContent(
  volume: AnonymousVolume,
  content: VolumeContent | undefined,
  ranForMs: number | "never",
): AnonymousVolume {
  if (content === undefined) return { ...volume, Untouched: false };
  const changedAt = new Date(content.changedAtMs).toISOString();
  if (ranForMs === "never") return { ...volume, FilledAt: changedAt };
  if (!content.isEmpty && changedAt !== volume.FilledAt) return { ...volume, Untouched: false };
  return ranForMs < FIRST_WRITE_MS ? volume : { ...volume, Untouched: true };
}

/**
 * The copy that was in use for the longest time is kept in addition to the recent ones. Otherwise a
 * few restarts of a database that has started empty would remove the data of months.
 * @param unused the volumes that have content and no container
 */
export function surplusCopies(unused: readonly AnonymousVolume[]): AnonymousVolume[] {
  return unused.filter((volume) => {
    const copies = unused.filter(
      ({ Slot, Target }) => Slot === volume.Slot && Target === volume.Target,
    );
    const recent = copies.toSorted(compareUse).slice(-RECENT_COPIES);
    const longestUsed = copies.toSorted((a, b) => usedForMs(a) - usedForMs(b)).at(-1);
    return volume !== longestUsed && !recent.includes(volume);
  });
}

/**
 * Mounts each volume where the engine would otherwise create an anonymous one.
 * @param imagePaths the paths of the image's `VOLUME`s
 */
export function withInherited(
  mounts: readonly Mount[],
  inherited: readonly AnonymousVolume[],
  imagePaths: readonly string[],
): Mount[] {
  let result = [...mounts];
  for (const { Name, Target } of inherited) {
    const given = mountAt(mounts, Target);
    const isAnonymous = given
      ? isAnonymousMount(given)
      : imagePaths.some((path) => isSamePath(path, Target));
    if (!isAnonymous) continue;
    const options = { ...given?.VolumeOptions, Labels: { [INHERITED_LABEL]: "" } };
    result = result.filter((mount) => mount !== given);
    result.push({ ...given, Type: "volume", Source: Name, Target, VolumeOptions: options });
  }
  return result;
}

function latestLast(a: VolumeUse, b: VolumeUse): number {
  if (a.isRunning !== b.isRunning) return a.isRunning ? 1 : -1;
  return compareUse(a, b);
}

function usedForMs({ CreatedAt, UsedAt }: AnonymousVolume): number {
  return Date.parse(UsedAt) - Date.parse(CreatedAt);
}
