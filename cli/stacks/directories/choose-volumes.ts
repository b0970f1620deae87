/**
 * Decides which paths become volumes. A path inside another one gets a volume of its own, which the users of the
 * outer path mount too. Subpaths would need Docker 26, so they serve only where the outer volume has the files already.
 */
import { statSync } from "node:fs";
import { dirname } from "node:path";

import { DIRECTORY_LABEL } from "../../../shared/model/volumes/directory-volumes.js";
import { containsPath, pathsOverlap } from "../../../shared/model/volumes/host-directories.js";
import { BadValueError } from "../../errors.js";
import type { Problems } from "../core/problems.js";
import type { Project } from "../project.js";
import { shownPath } from "../project-files.js";
import {
  type BindMount,
  deployedMount,
  deployedMounts,
  isDeployedAsShipped,
} from "./bind-mounts.js";
import { looksLikeData, looksLikeFile, looksReadOnly } from "./file-kinds.js";
import { isText } from "./local-content.js";
import { fitsConfig, kindOf } from "./local-files.js";
import type { VolumeNames, VolumeShape } from "./volume-names.js";

export interface ChosenVolume {
  readonly source: string;
  /** The source as the volume's label has it. */
  readonly path: string;
  readonly key: string;
  readonly name: string;
  readonly shape: VolumeShape;
  /** The cluster has no volume of that name. */
  readonly isNew: boolean;
  /** The project has the path on this machine. */
  readonly isLocal: boolean;
  readonly mounts: readonly BindMount[];
}

export interface ChosenVolumes {
  /** A volume comes before those inside it. */
  readonly volumes: readonly ChosenVolume[];
  /** The sources that are mounted as a subpath, with the volume that has them. */
  readonly subpaths: ReadonlyMap<string, ChosenVolume>;
}

export interface ChoiceInput {
  readonly project: Project;
  readonly names: VolumeNames;
  /** False if the managers have a release that cannot seed volumes. */
  readonly canSeed: boolean;
  readonly problems: Problems;
}

interface Candidate {
  readonly source: string;
  readonly mounts: readonly BindMount[];
  /** The nearest volume around the source. */
  readonly outer: ChosenVolume | undefined;
}

type Choice = ChosenVolume | "shipped" | "subpath";

/** @param mounts without those of the hosts' directories */
export function chooseVolumes(mounts: readonly BindMount[], input: ChoiceInput): ChosenVolumes {
  const volumes: ChosenVolume[] = [];
  const subpaths = new Map<string, ChosenVolume>();
  const sources = [...mounts.map(({ source }) => source), ...formerSources(mounts, input.names)];
  for (const source of [...new Set(sources)].sort()) {
    const own = mounts.filter((mount) => mount.source === source);
    const outer = volumes.findLast((volume) => containsPath(volume.source, source));
    try {
      const choice = choose({ source, mounts: own, outer }, input);
      if (choice === "subpath" && outer !== undefined) subpaths.set(source, outer);
      else if (typeof choice === "object") volumes.push(choice);
    } catch (error) {
      if (!(error instanceof BadValueError)) throw error;
      for (const { at, key } of own.filter(({ isActive }) => isActive))
        input.problems.error(at, `services.${key}.volumes: ${error.message}`);
    }
  }
  return { volumes, subpaths };
}

/** A path keeps its volume after its mount has left the files, if a mount inside it or around it remains. */
function formerSources(mounts: readonly BindMount[], names: VolumeNames): string[] {
  const writers = mounts.filter(({ isWritable }) => isWritable);
  const sources = names.labelledSources.filter((source) =>
    writers.some((mount) => pathsOverlap(mount.source, source)),
  );
  // The volumes of release 0.5.0 have no label.
  const deployed = mounts.flatMap(deployedMounts).map(({ Source }) => Source);
  for (const { source } of writers) {
    for (let outer = dirname(source); isBelowProject(outer, names); outer = dirname(outer))
      if (deployed.includes(names.nameOf(names.keyOf(outer), "directory"))) sources.push(outer);
  }
  return sources;
}

function isBelowProject(source: string, names: VolumeNames): boolean {
  return names.isOfProject(source) && names.pathOf(source) !== "./" && source !== "/";
}

/** @throws BadValueError */
function choose(candidate: Candidate, input: ChoiceInput): Choice {
  const { mounts, outer, source } = candidate;
  const { names } = input;
  const isOnlyRead = mounts.length > 0 && mounts.every(({ isWritable }) => !isWritable);
  if (isOnlyRead && outer === undefined) return "shipped";
  const kind = names.isOfProject(source) ? kindOf(source) : "missing";
  const volumeOf = (shape: VolumeShape, key = names.keyOf(source)): ChosenVolume => {
    const name = names.nameOf(key, shape);
    const isLocal = kind === (shape === "file" ? "file" : "folder");
    const path = names.pathOf(source);
    return { source, path, key, name, shape, isNew: !names.exists(name), isLocal, mounts };
  };
  checkKey(candidate, names);

  // A volume that exists has the data, whatever this machine has.
  const present = [volumeOf("directory"), volumeOf("file")].find(({ isNew }) => !isNew);
  if (present !== undefined && (kind === "missing" || present.isLocal)) return present;
  if (kind === "file" && !isWrittenFile(candidate, input)) return "shipped";
  if (outer?.isNew === false) return "subpath";
  if (kind === "file") return volumeOf("file");
  if (kind === "folder") checkSeed(source, input);
  if (kind === "missing" && mounts.some(({ target }) => looksLikeFile(source, target))) {
    if (outer !== undefined) return "subpath";
    throw new BadValueError(
      `${shownPath(source)} does not exist, and its name is that of a file: create it in the project, for example with touch`,
    );
  }
  return volumeOf("directory", keyOnOtherMachine(mounts, names));
}

/** A named volume must not get a path's data by the accident of its name. @throws BadValueError */
function checkKey({ mounts: [mount], source }: Candidate, names: VolumeNames): void {
  const key = names.keyOf(source);
  if (mount === undefined || !names.isNamed(key)) return;
  throw new BadValueError(
    `${shownPath(source)} has its data in the volume ${key}, and another mount now has that name too: rename the other one, or write ${key}:${mount.target} if they are the same`,
  );
}

function isWrittenFile({ mounts, source }: Candidate, input: ChoiceInput): boolean {
  const { canSeed, names, project } = input;
  const writers = mounts.filter(({ isWritable }) => isWritable);
  if (!canSeed || writers.length === 0) return false;
  if (project.model.volumes?.has(names.keyOf(source)) === true) return true;
  return writers.some((mount) => !isDeployedAsShipped(mount) && looksWritten(mount));
}

function looksWritten({ service, source, target, volume }: BindMount): boolean {
  const { size } = statSync(source);
  if (volume.read_only === false || looksLikeData(source) || !fitsConfig(size)) return true;
  // A volume would tie all replicas to one host, or give each its own file.
  const { mode = "", replicas = service.scale ?? 1 } = service.deploy ?? {};
  if (replicas > 1 || mode.startsWith("global")) return false;
  if (size === 0) return true;
  return isText(source) ? !looksReadOnly(target) : !target.startsWith("/etc/");
}

/** @throws BadValueError */
function checkSeed(source: string, { canSeed, project }: ChoiceInput): void {
  if (!canSeed)
    throw new BadValueError(
      `${shownPath(source)} is a writable directory, which needs a newer release of Skep on the managers: upgrade them, or add :ro`,
    );
  if (containsPath(source, project.folder)) throw new BadValueError(sourcesRefusal(source));
}

export function sourcesRefusal(source: string): string {
  return `${shownPath(source)} has the project's sources, and a volume would keep them as they are today: keep the mount in a file that you do not deploy, or add :ro`;
}

/** `~` and `$PWD` differ from machine to machine, and the data must not. */
function keyOnOtherMachine(mounts: readonly BindMount[], names: VolumeNames): string | undefined {
  const deployed = mounts
    .filter(({ volume }) => volume.isRelative !== true)
    .map(deployedMount)
    .find(
      (mount) => mount?.VolumeOptions?.Labels?.[DIRECTORY_LABEL] && !mount.VolumeOptions.Subpath,
    );
  return deployed && names.keyOfName(deployed.Source ?? "");
}
