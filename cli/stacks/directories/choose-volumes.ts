/**
 * Decides which paths become volumes. A path inside another one gets a volume of its own, which the users of the
 * outer path mount too. Subpaths would need Docker 26, so they serve only where the outer volume has the files already.
 */
import { statSync } from "node:fs";
import { posix } from "node:path";

import { containsPath } from "../../../shared/model/volumes/host-directories.js";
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
  /** The names of the cluster's volumes. */
  readonly existing: ReadonlySet<string>;
  /** False if the managers have a release that cannot seed volumes. */
  readonly canSeed: boolean;
  readonly problems: Problems;
}

/** @param mounts without those of the hosts' directories */
export function chooseVolumes(mounts: readonly BindMount[], input: ChoiceInput): ChosenVolumes {
  const volumes: ChosenVolume[] = [];
  const subpaths = new Map<string, ChosenVolume>();
  const sources = [...mounts.map(({ source }) => source), ...formerSources(mounts, input)];
  for (const source of [...new Set(sources)].sort()) {
    const own = mounts.filter((mount) => mount.source === source);
    const outer = volumes.findLast((volume) => containsPath(volume.source, source));
    try {
      const choice = choose(source, own, outer, input);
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

/** An inner path keeps its volume after its own mount has left the files. The outer volume lacks its files. */
function formerSources(mounts: readonly BindMount[], { names }: ChoiceInput): string[] {
  const sources: string[] = [];
  for (const mount of mounts) {
    for (const { Source, Target = "" } of deployedMounts(mount)) {
      if (!Target.startsWith(`${mount.target}/`)) continue;
      const source = posix.join(mount.source, posix.relative(mount.target, Target));
      const key = names.keyOf(source);
      if (Source === names.nameOf(key, "directory") || Source === names.nameOf(key, "file"))
        sources.push(source);
    }
  }
  return sources;
}

/** @throws BadValueError */
function choose(
  source: string,
  mounts: readonly BindMount[],
  outer: ChosenVolume | undefined,
  input: ChoiceInput,
): ChosenVolume | "shipped" | "subpath" {
  const { existing, names } = input;
  const kind = names.isOfProject(source) ? kindOf(source) : "missing";
  const key = names.keyOf(source);
  const volumeOf = (shape: VolumeShape, name = names.nameOf(key, shape)): ChosenVolume => {
    const isLocal = kind === (shape === "file" ? "file" : "folder");
    return { source, key, name, shape, isNew: !existing.has(name), isLocal, mounts };
  };
  const writers = mounts.filter(({ isWritable }) => isWritable);
  if (writers.length === 0 && outer === undefined) return "shipped";
  checkKey(source, mounts, names);
  const shapes: VolumeShape[] = ["directory", "file"];
  const present = shapes.map((shape) => volumeOf(shape)).find(({ isNew }) => !isNew);
  const isFile =
    kind === "file" ||
    (kind === "missing" && mounts.some(({ target }) => looksLikeFile(source, target)));
  if (kind === "file" && writers.length === 0 && outer === undefined) return "shipped";
  if (present !== undefined && (kind === "missing" || present.isLocal)) return present;
  if (kind === "file" && !(input.canSeed && writers.some(writesToFile))) return "shipped";
  if (outer !== undefined && (!outer.isNew || (isFile && kind === "missing"))) return "subpath";
  if (isFile && kind === "missing")
    throw new BadValueError(
      `${shownPath(source)} does not exist, and its name is that of a file: create it in the project, for example with touch`,
    );
  if (isFile) return volumeOf("file");
  if (kind === "folder") checkSeed(source, input);
  return volumeOf("directory", nameOnOtherMachine(mounts, input));
}

/** A second use of a key must not take a deployed path's volume away. @throws BadValueError */
function checkKey(source: string, mounts: readonly BindMount[], names: VolumeNames): void {
  const plain = names.plainKeyOf(source);
  const name = names.nameOf(plain, "directory");
  if (plain === names.keyOf(source)) return;
  const mount = mounts.find((candidate) => deployedMount(candidate)?.Source === name);
  if (mount !== undefined)
    throw new BadValueError(
      `${shownPath(source)} has its data in the volume ${plain}, and another mount now has that name too: rename the other one, or write ${plain}:${mount.target} if they are the same`,
    );
}

/** `:rw` takes precedence, and a deployed file stays as it is. */
function writesToFile(mount: BindMount): boolean {
  const { service, source, target, volume } = mount;
  if (volume.read_only === false) return true;
  if (isDeployedAsShipped(mount)) return false;
  const { size } = statSync(source);
  if (looksLikeData(source) || !fitsConfig(size)) return true;
  // A volume would tie all replicas to one host, or give each its own file.
  const { mode = "", replicas = service.scale ?? 1 } = service.deploy ?? {};
  if (replicas > 1 || mode.startsWith("global")) return false;
  return size === 0 || (isText(source) ? !looksReadOnly(target) : !target.startsWith("/etc/"));
}

/** @throws BadValueError */
function checkSeed(source: string, input: ChoiceInput): void {
  const shown = shownPath(source);
  if (!input.canSeed)
    throw new BadValueError(
      `${shown} is a writable directory, which needs a newer release of Skep on the managers: upgrade them, or add :ro`,
    );
  if (containsPath(source, input.project.folder)) throw new BadValueError(sourcesRefusal(source));
}

export function sourcesRefusal(source: string): string {
  return `${shownPath(source)} has the project's sources, and a volume would keep them as they are today: move the mount to compose.override.yaml, or add :ro`;
}

/** `~` and `$PWD` differ from machine to machine, and the data must not. */
function nameOnOtherMachine(mounts: readonly BindMount[], input: ChoiceInput): string | undefined {
  const { existing, names, project } = input;
  const named = [...(project.model.volumes?.keys() ?? [])]
    .filter((key) => names.isNamed(key))
    .map((key) => names.nameOf(key, "directory"));
  return mounts
    .filter(({ volume }) => volume.isRelative !== true)
    .map(deployedMount)
    .filter((mount) => mount?.Type === "volume" && !mount.VolumeOptions?.Subpath)
    .map((mount) => mount?.Source ?? "")
    .find((name) => existing.has(name) && !named.includes(name));
}
