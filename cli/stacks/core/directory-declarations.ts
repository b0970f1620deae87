/** Services of one stack that disagree on whether a directory is the same on every host. */
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { DIRECTORIES } from "../../../shared/model/settings/table/volumes.js";
import {
  hostDirectories,
  pathsOverlap,
  unsharedDirectories,
} from "../../../shared/model/volumes/host-directories.js";

/** The managers plan one service after another, so only the whole file shows whether its services agree. */
export function disagreementWarnings(specs: readonly ServiceSpec[]): string[] {
  const warnings: string[] = [];
  for (const free of specs) {
    const tied = specs.filter((spec) => disputedPaths(free, spec).length > 0);
    if (tied.length === 0) continue;
    const names = tied.map(({ Name }) => Name).join(", ");
    const paths = [...new Set(tied.flatMap((spec) => disputedPaths(free, spec)))].join(", ");
    warnings.push(
      `${free.Name ?? ""} may run on any host because of its x-directories, but ${names} ${tied.length === 1 ? "stays" : "stay"} with ${paths} of one host, so they may see different files. Declare the directory for all of these services, or for none.`,
    );
  }
  return warnings;
}

/** The directories that tie one service to a host, and that the other mounts and declares to tie nothing. */
function disputedPaths(free: ServiceSpec, tied: ServiceSpec): string[] {
  const mounted = hostDirectories(free.TaskTemplate);
  if (mounted.length === 0 || DIRECTORIES.read(tied.Labels).stay !== true) return [];
  const undeclared =
    DIRECTORIES.read(free.Labels).stay === false
      ? []
      : unsharedDirectories(tied.TaskTemplate, free.Labels);
  return unsharedDirectories(tied.TaskTemplate, tied.Labels)
    .filter(({ path }) => undeclared.every((other) => other.path !== path))
    .filter(({ isWritten, path }) =>
      mounted.some((own) => pathsOverlap(own.path, path) && (own.isWritten || isWritten)),
    )
    .map(({ path }) => path);
}
