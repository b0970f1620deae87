/** What a plan says about the volumes that take the place of directories, and how a user can choose otherwise. */
import { existsSync } from "node:fs";
import { relative } from "node:path";

import { shellWord } from "../../../shared/core/shell-word.js";
import type { PlannedImport } from "../../../shared/docker-api/deployment.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { PlannedStandbys } from "../../../shared/docker-api/stack-plan.js";
import { serviceName } from "../../../shared/model/service.js";
import { SETTINGS_LIST } from "../../../shared/model/volumes/directory-volumes.js";
import { containsPath } from "../../../shared/model/volumes/host-directories.js";
import { localVolumes } from "../../../shared/model/volumes/local-volumes.js";
import type { Problems } from "../core/problems.js";
import { shownPath } from "../project-files.js";
import type { DirectoryVolume } from "./choose-content.js";
import { sourcesRefusal } from "./choose-volumes.js";

const SETTING_CHOICE = "commit it to Git, or mount it by itself with :ro";

/** A line for each new volume, and its details below it. */
export function newVolumeLines(directories: readonly DirectoryVolume[], folder: string): string[] {
  return directories
    .filter(({ isNew }) => isNew)
    .flatMap((volume) => {
      const path = asWritten(volume, folder);
      const heading = `create volume ${volume.name} for ${path}, with the key ${volume.key}`;
      const details = [...detailsOf(volume, path), ...addedFiles(volume)];
      return [heading, ...details.map((line) => `  ${line}`)];
    });
}

export function importLines({ Directories, Hostname, Services }: PlannedImport): string[] {
  return [
    `stop ${Services.join(", ")} for the copy`,
    ...Directories.map(({ Path, Volume }) => `copy ${Path} of ${Hostname} to volume ${Volume}`),
  ];
}

function asWritten({ mounts, source }: DirectoryVolume, folder: string): string {
  if (!mounts.some(({ volume }) => volume.isRelative === true)) return source;
  const path = relative(folder, source);
  return path.startsWith("../") ? path : `./${path}`;
}

function detailsOf(volume: DirectoryVolume, path: string): string[] {
  const { dataChangedAtMs, isSeeded, name, settings, shape, source } = volume;
  const freeing = "if no task writes there, add :ro, so that the service can run on any host";
  if (volume.isImported) return [];
  if (!isSeeded && dataChangedAtMs !== undefined)
    return [`it gets no data from ${path}, because it has a driver's options or is external`];
  if (!volume.isLocal) {
    if (!existsSync(source)) return [];
    const pack = `tar -c -C ${shellWord(source)} --transform 's,^\\.,volume,S' .`;
    return [
      `it starts empty, because ${path} of this machine is outside the project`,
      `to send these files first, run: ${pack} | skep volume restore ${name} -`,
    ];
  }
  if (dataChangedAtMs === undefined) {
    if (settings.length === 0) return [];
    return [
      "it has settings: your edits arrive, except in a file that a task has changed",
      freeing,
    ];
  }
  if (shape === "file")
    return ["it gets the file once, as data: later edits do not arrive, unless you add :ro"];
  return [
    "it gets the files once, as data, with their owners and modes",
    settings.length === 0
      ? `later edits do not arrive: for a setting, ${SETTING_CHOICE}`
      : "later edits arrive only in the files that Git tracks",
  ];
}

/** A task that mounts a single file sees nothing else of its volume. */
function addedFiles({ settings, shape }: DirectoryVolume): string[] {
  if (settings.length === 0 || shape === "file") return [];
  return [`it also gets the file ${SETTINGS_LIST}, in which Skep lists the settings`];
}

/** The managers plan without the seeded volumes, which are created outside the pool. */
export function withSeededConversions(
  standbys: PlannedStandbys,
  directories: readonly DirectoryVolume[],
  specs: readonly ServiceSpec[],
): PlannedStandbys {
  const seeded = directories
    .filter(
      ({ isImported, isSeeded, name }) =>
        (isSeeded || isImported) && standbys.Volumes.includes(name),
    )
    .map(({ name }) => name);
  const users = specs
    .filter(({ TaskTemplate = {} }) =>
      localVolumes(TaskTemplate).some((name) => seeded.includes(name)),
    )
    .map((spec) => serviceName(spec));
  return {
    ...standbys,
    Converted: [...standbys.Converted, ...seeded],
    Stopped: [...new Set([...standbys.Stopped, ...users])],
  };
}

/** The context of a build is fine as long as its edits arrive. */
export function refuseFrozenSources(volume: DirectoryVolume, problems: Problems): void {
  const { dataChangedAtMs, isNew, mounts, settings, source } = volume;
  if (!isNew || settings.length > 0 || dataChangedAtMs === undefined) return;
  for (const { at, isActive, key, service } of mounts) {
    const context = service.build?.context;
    if (isActive && context !== undefined && containsPath(source, context))
      problems.error(at, `services.${key}.volumes: ${sourcesRefusal(source)}`);
  }
}

/** Compose may have run the project since its first deployment, or that deployment came from another machine. */
export function warnOfUnsentData(
  { dataChangedAtMs, isNew, mounts, name, source }: DirectoryVolume,
  seededAtMs: number | undefined,
  problems: Problems,
): void {
  const mount = mounts.find(({ isActive }) => isActive);
  if (isNew || mount === undefined || dataChangedAtMs === undefined) return;
  if (seededAtMs !== undefined && dataChangedAtMs <= seededAtMs) return;
  problems.warn(
    mount.at,
    `services.${mount.key}.volumes: the volume ${name} exists, so it does not get the data that ${shownPath(source)} has now. For a setting, ${SETTING_CHOICE}. Send a single file with \`skep cp FILE SERVICE:PATH\`. To discard all that the volume has and begin with the directory, remove the stack, and run \`skep volume rm ${name}\`.`,
  );
}
