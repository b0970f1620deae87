/** Decides what a volume gets from the project: its first content, and the settings that each deployment brings. */
import { statSync } from "node:fs";
import { join, posix } from "node:path";

import { containerOptions } from "../../../shared/model/container-options.js";
import {
  parseSettingEntry,
  SETTINGS_LIST,
} from "../../../shared/model/volumes/directory-volumes.js";
import { containsPath } from "../../../shared/model/volumes/host-directories.js";
import type { Caller } from "../../images/programs.js";
import type { Project } from "../project.js";
import { targetsOf } from "./bind-mounts.js";
import type { ChosenVolume } from "./choose-volumes.js";
import { looksLikeData } from "./file-kinds.js";
import {
  isText,
  type LocalContent,
  type LocalEntry,
  readContent,
  trackedFiles,
} from "./local-content.js";
import { fitsConfig, fitsFolder } from "./local-files.js";

export interface DirectoryVolume extends ChosenVolume {
  /** The volume is new, and the client creates it with the project's files, owners and modes. */
  readonly isSeeded: boolean;
  /** The volume is new, and the leader creates it with the files of a host's directory. */
  readonly isImported: boolean;
  /** It is not external, and has no options of a driver. A share, for example, has its content elsewhere. */
  readonly isPlain: boolean;
  /** The project has the directory, and nothing in it. */
  readonly isEmpty: boolean;
  /** The sources inside it that have volumes of their own. */
  readonly inner: readonly string[];
  /** The files whose edits arrive, relative to the source. The path of a single file is empty. */
  readonly settings: readonly string[];
  /** The settings that Git does not track, although the project is in a repository. */
  readonly untracked: readonly string[];
  /** When the project's other files last changed. It is undefined if there are none. */
  readonly dataChangedAtMs: number | undefined;
}

interface ContentInput {
  readonly caller: Caller;
  readonly all: readonly ChosenVolume[];
  readonly project: Project;
}

export async function chooseContent(
  chosen: ChosenVolume,
  input: ContentInput,
): Promise<DirectoryVolume> {
  const { isLocal, shape, source } = chosen;
  const others = input.all.filter((other) => other !== chosen);
  // An outer volume that exists counts as having the files of each inner path without a volume.
  const hasNewOuter = others.some(
    (outer) => outer.isLocal && canSeed(outer, input) && containsPath(outer.source, source),
  );
  const volume: DirectoryVolume = {
    ...chosen,
    isSeeded: canSeed(chosen, input) && hasNewOuter,
    isImported: false,
    isPlain: isPlain(chosen, input),
    isEmpty: false,
    inner: others.map((other) => other.source).filter((other) => containsPath(source, other)),
    settings: [],
    untracked: [],
    dataChangedAtMs: undefined,
  };
  if (!isLocal) return volume;
  const seeded = { ...volume, isSeeded: canSeed(chosen, input) };
  if (shape === "file") {
    const { mtimeMs, size } = statSync(source);
    const isSetting = size > 0 && fitsConfig(size) && !looksLikeData(source) && isText(source);
    return { ...seeded, ...(isSetting ? { settings: [""] } : { dataChangedAtMs: mtimeMs }) };
  }
  // A directory that was copied out of its volume has that list.
  const leftOut = [...volume.inner, join(source, SETTINGS_LIST)];
  const content = readContent(source, (path) => leftOut.includes(path));
  const isEmpty = content.isComplete && content.entries.length === 0;
  // A checkout's owner says nothing about the task's user, so the image decides.
  if (isEmpty && content.hasPlaceholders) return volume;
  const tracked = await trackedFiles(input.caller, source);
  const settings = chooseSettings(volume, content, tracked, input.project.folder);
  const untracked = settings.filter((path) => tracked?.includes(path) === false);
  const dataChangedAtMs = lastChangeMs(content, settings);
  return { ...seeded, isEmpty, settings, untracked, dataChangedAtMs };
}

function canSeed(volume: ChosenVolume, input: ContentInput): boolean {
  return volume.isNew && isPlain(volume, input);
}

function isPlain({ key }: ChosenVolume, { project }: ContentInput): boolean {
  const {
    driver = "local",
    driver_opts: options,
    external,
  } = project.model.volumes?.get(key) ?? {};
  return driver === "local" && options === undefined && external !== true;
}

/** A database that cannot be read still changes its directory when it starts and stops. */
function lastChangeMs(content: LocalContent, settings: readonly string[]): number | undefined {
  const data = content.entries.filter(({ path }) => !settings.includes(path));
  const times = data.map(({ stats }) => stats.mtimeMs);
  if (!content.isComplete) times.push(content.foldersChangedAtMs);
  return times.length === 0 ? undefined : Math.max(...times);
}

/**
 * A few text files of the project's owner are settings. Among other files, only those are settings that Git tracks,
 * or that the deployed services have as settings. The data of a local `docker compose up` must not reach the cluster.
 * @param tracked undefined outside a repository
 */
function chooseSettings(
  volume: DirectoryVolume,
  { entries, isComplete }: LocalContent,
  tracked: readonly string[] | undefined,
  folder: string,
): string[] {
  const { isNew, source } = volume;
  const { uid } = statSync(folder);
  const deployed = deployedSettings(volume);
  const canShip = ({ path, stats }: LocalEntry): boolean =>
    stats.isFile() && fitsConfig(stats.size) && !/[\n\\]/.test(path);
  const looksLikeSetting = ({ path, stats }: LocalEntry): boolean =>
    stats.uid === uid && !looksLikeData(path) && isText(join(source, path));
  const isKnownAsData = !isNew && deployed.length === 0 && tracked !== undefined;
  const hasOnlySettings =
    isComplete &&
    !isKnownAsData &&
    fits(entries) &&
    entries.every((entry) => canShip(entry) && looksLikeSetting(entry));
  const known = [...(tracked ?? []), ...deployed];
  const chosen = entries
    .filter((entry) => hasOnlySettings || (canShip(entry) && known.includes(entry.path)))
    .filter(({ path }) => !isCovered(volume, path));
  return fits(chosen) ? chosen.map(({ path }) => path) : [];
}

function fits(entries: readonly LocalEntry[]): boolean {
  const bytes = entries.reduce((sum, { stats }) => sum + stats.size, 0);
  return fitsFolder(entries.length, bytes);
}

/** The paths are relative to the volume. The volume itself has the empty path. */
export function deployedSettings({ inner, mounts, source }: DirectoryVolume): string[] {
  return mounts
    .flatMap(({ deployed, target }) =>
      (containerOptions(deployed?.TaskTemplate?.ContainerSpec).settings ?? [])
        .map((entry) => parseSettingEntry(entry).target)
        .filter((path) => containsPath(target, path))
        .map((path) => posix.relative(target, path)),
    )
    .filter((path) => !inner.some((other) => containsPath(other, join(source, path))));
}

/** All users of a volume must bring the same settings, and none can bring a file that another of its mounts hides. */
function isCovered({ mounts }: ChosenVolume, path: string): boolean {
  return mounts.some(({ service, target }) =>
    targetsOf(service)
      .filter((other) => other.startsWith(`${target}/`))
      .some((other) => containsPath(other, posix.join(target, path))),
  );
}
