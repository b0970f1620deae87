/** Tells which copy a volume of the engine is, from what is on the disk. */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { hostname } from "node:os";
import { dirname } from "node:path";

import { VOLUME_COPY_LABEL } from "../../../shared/model/volumes/local-volumes.js";
import type { PooledPlace } from "../core/pooled-options.js";

/**
 * The label of a copy that was renamed. Its value, such as `2:data`, is the number of renames and
 * the former name.
 */
export const RENAMED_LABEL = "skep.renamed";

const ID_LENGTH = 25;

/** The fields of a volume in `GET /volumes` that Skep uses. */
export interface EngineVolume {
  readonly Name: string;
  readonly Driver: string;
  readonly Mountpoint: string;
  readonly Labels?: Readonly<Record<string, string>> | null;
  readonly Options?: Readonly<Record<string, string>> | null;
}

export interface LocalCopy extends EngineVolume {
  readonly id: string;
  /** Present if the copy is in a pool. `Options` then lacks those by which the engine mounts it. */
  readonly pooled?: PooledPlace;
}

export function derivedCopyId(...parts: readonly (string | bigint)[]): string {
  return createHash("sha256").update(parts.join("\n")).digest("hex").slice(0, ID_LENGTH);
}

/** Leaves out the volumes that were removed meanwhile. */
export async function withIds(volumes: readonly Omit<LocalCopy, "id">[]): Promise<LocalCopy[]> {
  const machine = await readFile("/etc/machine-id", "utf8").catch(() => "");
  const copies = volumes.map(async (volume) => {
    const id = volume.Labels?.[VOLUME_COPY_LABEL] ?? (await fingerprint(volume, machine));
    return id === undefined ? undefined : { ...volume, id };
  });
  return (await Promise.all(copies)).filter((copy) => copy !== undefined);
}

/** The value of `RENAMED_LABEL` for the volume that takes over the content of this one. */
export function renamedFrom({ Labels, Name }: EngineVolume): string {
  return `${Number.parseInt(Labels?.[RENAMED_LABEL] ?? "0", 10) + 1}:${Name}`;
}

/** A rename ends with the removal of the former volume. Until then the new one may be empty. */
export function unfinishedRenames(
  copies: readonly LocalCopy[],
): { readonly from: LocalCopy; readonly to: LocalCopy }[] {
  const formers = new Map(copies.map((copy) => [renamedFrom(copy), copy]));
  const renames = [];
  for (const to of copies) {
    const from = formers.get(to.Labels?.[RENAMED_LABEL] ?? "");
    if (from?.id === to.id) renames.push({ from, to });
  }
  return renames;
}

/**
 * The directory around the data lives exactly as long as the volume. `CreatedAt` would not do: in Docker
 * 20.10 it changes with writes. The machine's id distinguishes hosts that were cloned from one image.
 */
async function fingerprint(
  { Mountpoint, Name }: EngineVolume,
  machine: string,
): Promise<string | undefined> {
  const directory = dirname(Mountpoint);
  try {
    const { birthtimeNs, ino } = await stat(directory, { bigint: true });
    return derivedCopyId(machine, Name, ino, birthtimeNs);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" && existsSync(dirname(directory))) return undefined;
    // A daemon that cannot see the engine's directories knows a volume only by its host and name.
    return derivedCopyId(hostname(), Name);
  }
}
