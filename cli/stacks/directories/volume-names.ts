/** The key and the name of the volume that takes the place of a path. */
import { createHash } from "node:crypto";
import { relative } from "node:path";

import { FILE_VOLUME_SUFFIX } from "../../../shared/model/volumes/file-volumes.js";
import { containsPath } from "../../../shared/model/volumes/host-directories.js";
import type { Project } from "../project.js";
import { scopedName, slug } from "../specs/stack-names.js";
import type { BindMount } from "./bind-mounts.js";

const HASH_LENGTH = 6;

export type VolumeShape = "directory" | "file";

export class VolumeNames {
  readonly #project: Project;
  readonly #mounts: readonly BindMount[];

  constructor(project: Project, mounts: readonly BindMount[]) {
    this.#project = project;
    this.#mounts = mounts;
  }

  /** Whether the files mean a path of this machine by it, if no host has that path. */
  isOfProject(source: string): boolean {
    return (
      containsPath(this.#project.folder, source) ||
      this.#mounts.some((mount) => mount.volume.isRelative === true && mount.source === source)
    );
  }

  /** The key under which a file gives the volume a backup or a standby. */
  keyOf(source: string): string {
    const plain = this.plainKeyOf(source);
    if (!this.#isTaken(plain, source)) return plain;
    const hash = createHash("sha256").update(this.#pathOf(source)).digest("hex");
    return `${plain}-${hash.slice(0, HASH_LENGTH)}`;
  }

  /** The key, unless another volume needs it. */
  plainKeyOf(source: string): string {
    return slug(this.#pathOf(source));
  }

  nameOf(key: string, shape: VolumeShape): string {
    const { model, name: stack } = this.#project;
    const { external, name = external === true ? key : scopedName(stack, key) } =
      model.volumes?.get(key) ?? {};
    return shape === "file" ? `${name}${FILE_VOLUME_SUFFIX}` : name;
  }

  /** Whether a service mounts a volume by this key. */
  isNamed(key: string): boolean {
    const { declaredServices = [], model } = this.#project;
    return [...declaredServices, ...(model.services ?? [])].some(([, { volumes = [] }]) =>
      volumes.some(({ source, type = "volume" }) => type === "volume" && source === key),
    );
  }

  #isTaken(key: string, source: string): boolean {
    const others = this.#mounts.filter((mount) => mount.isWritable && mount.source !== source);
    return this.isNamed(key) || others.some((other) => this.plainKeyOf(other.source) === key);
  }

  #pathOf(source: string): string {
    return this.isOfProject(source) ? relative(this.#project.folder, source) : source.slice(1);
  }
}
