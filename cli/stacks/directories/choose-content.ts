/** Decides what a volume gets from the project: its first content, and the settings that each deployment brings. */
import { statSync } from "node:fs";
import { join, posix } from "node:path";

import { containerOptions } from "../../../shared/model/container-options.js";
import { containsPath } from "../../../shared/model/volumes/host-directories.js";
import type { Caller } from "../../images/programs.js";
import { targetsOf } from "./bind-mounts.js";
import type { ChosenVolume } from "./choose-volumes.js";
import { looksLikeData } from "./file-kinds.js";
import { isText, type LocalEntry, readContent, trackedFiles } from "./local-content.js";
import { fitsConfig, fitsFolder } from "./local-files.js";

export interface DirectoryVolume extends ChosenVolume {
  /** The volume is new, and begins with the project's files, owners and modes. */
  readonly isSeeded: boolean;
  /** The project has the directory, and nothing in it. */
  readonly isEmpty: boolean;
  /** The sources inside it that have volumes of their own. */
  readonly inner: readonly string[];
  /** The files whose edits arrive, relative to the source. The path of a single file is empty. */
  readonly settings: readonly string[];
  /** When the project's other files last changed. It is undefined if there are none. */
  readonly dataChangedAtMs: number | undefined;
}

interface ContentInput {
  readonly caller: Caller;
  readonly all: readonly ChosenVolume[];
  /** The project's directory. */
  readonly folder: string;
}

export async function chooseContent(
  volume: ChosenVolume,
  input: ContentInput,
): Promise<DirectoryVolume> {
  const { isLocal, isNew, shape, source } = volume;
  const inner = input.all
    .map((other) => other.source)
    .filter((other) => other !== source && containsPath(source, other));
  const without = { isSeeded: false, isEmpty: false, settings: [], dataChangedAtMs: undefined };
  const empty = { ...volume, ...without, inner };
  if (!isLocal) return empty;
  if (shape === "file") {
    const { mtimeMs, size } = statSync(source);
    const isSetting = size > 0 && fitsConfig(size) && !looksLikeData(source) && isText(source);
    const content = isSetting ? { settings: [""] } : { dataChangedAtMs: mtimeMs };
    return { ...empty, ...content, isSeeded: isNew };
  }
  const content = readContent(source, (path) => inner.includes(path));
  const isEmpty = content.isComplete && content.entries.length === 0;
  // A checkout's owner says nothing about the task's user, so the image decides.
  if (isEmpty && content.hasPlaceholders) return empty;
  const settings = await chooseSettings(volume, content, input);
  const data = content.entries.filter(({ path }) => !settings.includes(path));
  const hasData = data.length > 0 || !content.isComplete;
  const dataChangedAtMs = Math.max(0, ...data.map(({ stats }) => stats.mtimeMs));
  return { ...empty, isSeeded: isNew, isEmpty, settings, ...(hasData && { dataChangedAtMs }) };
}

/**
 * A few text files of the project's owner are settings. Among other files, only those are settings that Git tracks,
 * or that the deployed services have as settings. The data of a local `docker compose up` must not reach the cluster.
 */
async function chooseSettings(
  volume: ChosenVolume,
  {
    entries,
    isComplete,
  }: { readonly entries: readonly LocalEntry[]; readonly isComplete: boolean },
  { caller, folder }: ContentInput,
): Promise<string[]> {
  const { source } = volume;
  const { uid } = statSync(folder);
  const candidates = entries.filter(
    ({ path, stats }) => stats.isFile() && fitsConfig(stats.size) && !/[\n\\]/.test(path),
  );
  const isSetting = ({ path, stats }: LocalEntry): boolean =>
    stats.uid === uid && !looksLikeData(path) && isText(join(source, path));
  const areAll =
    isComplete && candidates.length === entries.length && fits(entries) && entries.every(isSetting);
  const known = areAll
    ? []
    : [...(await trackedFiles(caller, source)), ...deployedSettings(volume)];
  const chosen = candidates
    .filter(({ path }) => areAll || known.includes(path))
    .filter(({ path }) => !isCovered(volume, path));
  return fits(chosen) ? chosen.map(({ path }) => path) : [];
}

function fits(entries: readonly LocalEntry[]): boolean {
  const bytes = entries.reduce((sum, { stats }) => sum + stats.size, 0);
  return fitsFolder(entries.length, bytes);
}

/** The paths are relative to the volume. The volume itself has the empty path. */
export function deployedSettings({ mounts }: ChosenVolume): string[] {
  return mounts.flatMap(({ deployed, target }) =>
    (containerOptions(deployed?.TaskTemplate?.ContainerSpec).settings ?? [])
      .filter((path) => containsPath(target, path))
      .map((path) => posix.relative(target, path)),
  );
}

/** All users of a volume must bring the same settings, and none can bring a file that another of its mounts hides. */
function isCovered({ mounts }: ChosenVolume, path: string): boolean {
  return mounts.some(({ service, target }) =>
    targetsOf(service)
      .filter((other) => other.startsWith(`${target}/`))
      .some((other) => containsPath(other, posix.join(target, path))),
  );
}
