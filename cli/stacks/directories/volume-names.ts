/**
 * Finds the volume that takes the place of a path. A label says for which path a volume stands, so its key never
 * changes. Only the volumes of release 0.5.0 and those from an archive lack it, and are found by their names.
 */
import { createHash } from "node:crypto";
import { relative, resolve } from "node:path";

import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { VolumeStatus } from "../../../shared/docker-api/volume.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { DIRECTORY_LABEL } from "../../../shared/model/volumes/directory-volumes.js";
import { FILE_VOLUME_SUFFIX } from "../../../shared/model/volumes/file-volumes.js";
import { containsPath } from "../../../shared/model/volumes/host-directories.js";
import type { Project } from "../project.js";
import { scopedName, slug } from "../specs/stack-names.js";
import { type BindMount, deployedMount } from "./bind-mounts.js";

const HASH_LENGTH = 6;

export type VolumeShape = "directory" | "file";

export interface ClusterFacts {
  /** The services of the stack. */
  readonly deployed: readonly ServiceSpec[];
  readonly volumes: readonly VolumeStatus[];
}

export class VolumeNames {
  readonly #project: Project;
  readonly #mounts: readonly BindMount[];
  readonly #existing: ReadonlySet<string>;
  /** The source of each labelled volume of the stack, by the volume's name. */
  readonly #sources = new Map<string, string>();

  constructor(project: Project, mounts: readonly BindMount[], { deployed, volumes }: ClusterFacts) {
    this.#project = project;
    this.#mounts = mounts;
    this.#existing = new Set(volumes.map(({ Name }) => Name));
    const mounted = deployed
      .flatMap(({ TaskTemplate }) => TaskTemplate?.ContainerSpec?.Mounts ?? [])
      .map(({ Source = "", VolumeOptions }) => ({ Name: Source, Labels: VolumeOptions?.Labels }));
    for (const { Labels = {}, Name } of [...mounted, ...volumes]) {
      const path = Labels[DIRECTORY_LABEL];
      if (path !== undefined && Labels[STACK_LABEL] === project.name)
        this.#sources.set(Name, resolve(project.folder, path));
    }
  }

  /** The sources of the stack's labelled volumes, also of those that the files no longer mount. */
  get labelledSources(): string[] {
    return [...this.#sources].filter(([name]) => this.exists(name)).map(([, source]) => source);
  }

  exists(name: string): boolean {
    return this.#existing.has(name);
  }

  /** Whether the path belongs to this machine, unless a host has it. */
  isOfProject(source: string): boolean {
    return (
      containsPath(this.#project.folder, source) ||
      this.#mounts.some((mount) => mount.volume.isRelative === true && mount.source === source)
    );
  }

  /** The value of the volume's label. */
  pathOf(source: string): string {
    return this.isOfProject(source) ? `./${relative(this.#project.folder, source)}` : source;
  }

  /** The key under which a file gives the volume a backup or a standby. */
  keyOf(source: string): string {
    const [labelled] = [...this.#sources].find(([, other]) => other === source) ?? [];
    if (labelled !== undefined) return this.keyOfName(labelled);
    const plain = this.#plainKeyOf(source);
    if (this.#isDeployedAs(plain, source) || !this.#isTaken(plain, source)) return plain;
    const hash = createHash("sha256").update(this.pathOf(source)).digest("hex");
    return `${plain}-${hash.slice(0, HASH_LENGTH)}`;
  }

  keyOfName(name: string): string {
    const { model, name: stack } = this.#project;
    const plain = name.replace(FILE_VOLUME_SUFFIX, "");
    const keys = [...(model.volumes?.keys() ?? [])];
    const declared = keys.find((key) => this.nameOf(key, "directory") === plain);
    return declared ?? plain.replace(scopedName(stack, ""), "");
  }

  nameOf(key: string, shape: VolumeShape): string {
    const { model, name: stack } = this.#project;
    const { external, name = external === true ? key : scopedName(stack, key) } =
      model.volumes?.get(key) ?? {};
    return shape === "file" ? `${name}${FILE_VOLUME_SUFFIX}` : name;
  }

  /** Whether an active service mounts a volume by this key. */
  isNamed(key: string): boolean {
    return namesVolume(this.#project.model.services, key);
  }

  #isDeployedAs(key: string, source: string): boolean {
    const name = this.nameOf(key, "directory");
    return this.#mounts.some(
      (mount) =>
        mount.source === source &&
        mount.volume.isRelative === true &&
        deployedMount(mount)?.Source === name &&
        !this.#sources.has(name),
    );
  }

  #isTaken(key: string, source: string): boolean {
    const names = [this.nameOf(key, "directory"), this.nameOf(key, "file")];
    const others = this.#mounts.filter((mount) => mount.isWritable && mount.source !== source);
    return (
      this.isNamed(key) ||
      namesVolume(this.#project.declaredServices, key) ||
      names.some((name) => this.#sources.has(name)) ||
      others.some((other) => this.#plainKeyOf(other.source) === key)
    );
  }

  #plainKeyOf(source: string): string {
    return slug(this.pathOf(source));
  }
}

function namesVolume(services: Project["declaredServices"], key: string): boolean {
  return [...(services?.values() ?? [])].some(({ volumes = [] }) =>
    volumes.some(({ source, type = "volume" }) => type === "volume" && source === key),
  );
}
