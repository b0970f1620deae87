/** What the state says about the paths of hosts, and about the volumes that shall take their place. */
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../../../shared/errors/cluster-error.js";
import type { Node } from "../../../../../shared/model/node.js";
import {
  canReachNetwork,
  pathsOverlap,
} from "../../../../../shared/model/volumes/host-directories.js";
import { isReservedVolumeName } from "../../../../../shared/model/volumes/local-volumes.js";
import { DirectoryIndex } from "../../../../scheduling/volumes/core/directories/directory-index.js";
import { volumesNamed } from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../../store/core/view.js";

/** Each path costs each host a container. */
const PATHS_MAX = 200;

/** @throws InvalidArgumentError */
export function checkHostPaths(paths: readonly string[]): void {
  if (paths.length > PATHS_MAX)
    throw new InvalidArgumentError(`a request can have up to ${PATHS_MAX} paths`);
  const relative = paths.find((path) => !path.startsWith("/"));
  if (relative !== undefined)
    throw new InvalidArgumentError(`${JSON.stringify(relative)} is not an absolute path`);
}

/** A directory that a task has written to may have data, even if its host has left the cluster. */
export function isKnownPath(view: StoreView, path: string): boolean {
  const { used } = view.index(DirectoryIndex);
  return (
    used.some((directory) => directory.isWritten && pathsOverlap(directory.path, path)) ||
    view.nodes().some(({ description }) => canReachNetwork(description, path))
  );
}

/** A node whose tasks are processes mounts nothing. */
export function hostsToAsk(view: StoreView): Node[] {
  return view
    .nodes()
    .filter(
      ({ description }) => (description?.Volumes ?? description?.ContainerOptions) !== undefined,
    );
}

/** @throws InvalidArgumentError, FailedPreconditionError */
export function checkNewVolume(view: StoreView, stack: string, name: string): void {
  if (isReservedVolumeName(name))
    throw new InvalidArgumentError(`${name} is the name of a copy that Skep sets aside`);
  const isReported = view
    .nodes()
    .some(({ description }) => description?.Volumes?.[name] !== undefined);
  if (isReported || volumesNamed(view, name).length > 0)
    throw new FailedPreconditionError(
      `stack ${stack} already has the volume ${name}, which gets no other content`,
    );
}
