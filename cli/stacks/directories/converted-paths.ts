/** Which directories of hosts `skep volume convert` turns into volumes. The leader copies them. */
import { containsPath } from "../../../shared/model/volumes/host-directories.js";
import { UsageError } from "../../errors.js";
import { type BindMount, isDeployedAsBind } from "./bind-mounts.js";
import type { DirectoryVolume } from "./choose-content.js";
import { looksLikeFile } from "./file-kinds.js";

/** @throws UsageError */
export function checkConvertible(mounts: readonly BindMount[], path: string, stack: string): void {
  const binds = mounts.filter(isDeployedAsBind);
  const outer = binds.find(({ source }) => source !== path && containsPath(source, path));
  if (outer !== undefined)
    throw new UsageError(`${path} is a part of ${outer.source}: convert that directory`);
  const written = new Set(binds.filter(({ isWritable }) => isWritable).map(({ source }) => source));
  if (!written.has(path))
    throw new UsageError(
      `stack ${stack} writes to no directory ${path} that can become a volume (it has ${[...written].join(", ") || "none"})`,
    );
  const file = binds.find(
    ({ source, target }) => containsPath(path, source) && looksLikeFile(source, target),
  );
  if (file !== undefined)
    throw new UsageError(
      `${file.source} is mounted as a single file: copy it into the project, and mount it by a relative path`,
    );
}

/** @throws UsageError */
export function asImported(volume: DirectoryVolume, path: string): DirectoryVolume {
  const { isNew, isPlain, key, name, source } = volume;
  if (!containsPath(path, source)) return volume;
  if (!isNew)
    throw new UsageError(
      `volume ${name} exists already, and the services do not use it: if you need nothing of it, run \`skep volume rm ${name}\``,
    );
  if (!isPlain)
    throw new UsageError(
      `volume ${key} is external or has a driver's options, so it cannot get a copy of ${source}`,
    );
  return { ...volume, isSeeded: false, isImported: true };
}
