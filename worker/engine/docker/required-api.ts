/**
 * Rejects tasks with mount options that an older engine would silently ignore with harmful results,
 * such as mounting another directory or a writable one instead of a read-only one. Other
 * unsupported fields degrade harmlessly. Also rejects container options that this host lacks.
 */
import type { Mount } from "../../../shared/docker-api/mount.js";
import type { NodeDescription } from "../../../shared/docker-api/node-spec.js";
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import type { ApiVersion } from "../../../shared/engine/engine-client.js";
import { TaskRefusedError } from "../../../shared/errors/engine-errors.js";
import {
  containerOptions,
  containerOptionsProblem,
} from "../../../shared/model/container-options.js";
import { missingSupport } from "../../../shared/model/option-support.js";

interface Requirement {
  readonly what: string;
  /** Minor version of the API (major version 1) that introduced the field. */
  readonly sinceMinor: number;
  readonly used: (mount: Mount) => boolean;
}

const REQUIREMENTS: readonly Requirement[] = [
  { what: "a cluster volume", sinceMinor: 42, used: (mount) => mount.Type === "cluster" },
  {
    what: "a recursively read-only mount",
    sinceMinor: 44,
    used: ({ BindOptions: bind }) => bind?.ReadOnlyForceRecursive === true,
  },
  {
    what: "a volume subpath",
    sinceMinor: 45,
    used: ({ VolumeOptions: volume }) => (volume?.Subpath ?? "") !== "",
  },
  { what: "an image mount", sinceMinor: 48, used: (mount) => mount.Type === "image" },
];

/** @throws TaskRefusedError */
export function requireApi(spec: TaskSpec, api: ApiVersion | undefined): void {
  if (api === undefined) return;
  for (const mount of spec.ContainerSpec?.Mounts ?? []) {
    const missing = REQUIREMENTS.find(({ sinceMinor, used }) => {
      return api.minor < sinceMinor && used(mount);
    });
    if (missing === undefined) continue;
    throw new TaskRefusedError(
      `${missing.what} needs an engine with API 1.${missing.sinceMinor}, this one has ${api.major}.${api.minor}`,
    );
  }
}

/** The host's consent must not depend on what a manager has checked. @throws TaskRefusedError */
export function requireOptions({ ContainerSpec }: TaskSpec, host: NodeDescription): void {
  const problem = containerOptionsProblem(ContainerSpec);
  if (problem !== undefined) throw new TaskRefusedError(problem);
  const missing = missingSupport(host, containerOptions(ContainerSpec));
  if (missing !== undefined) throw new TaskRefusedError(`this host has no ${missing}`);
}
