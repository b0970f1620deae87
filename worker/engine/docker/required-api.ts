/**
 * Rejects tasks with mount options that an older engine would silently ignore with harmful results,
 * such as mounting another directory or a writable one instead of a read-only one. Other
 * unsupported fields degrade harmlessly. Also rejects container options that this host lacks.
 */
import type { NodeDescription } from "../../../shared/docker-api/node-spec.js";
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import type { ApiVersion } from "../../../shared/engine/engine-client.js";
import { TaskRefusedError } from "../../../shared/errors/engine-errors.js";
import {
  containerOptions,
  containerOptionsProblem,
} from "../../../shared/model/container-options.js";
import { essentialFeatures } from "../../../shared/model/engine-features.js";
import { missingSupport } from "../../../shared/model/option-support.js";

/** @throws TaskRefusedError */
export function requireApi(spec: TaskSpec, api: ApiVersion | undefined): void {
  if (api === undefined) return;
  const features = essentialFeatures(spec.ContainerSpec?.Mounts ?? []);
  const missing = features.find(({ apiMinor }) => api.minor < apiMinor);
  if (missing === undefined) return;
  throw new TaskRefusedError(
    `${missing.what} needs an engine with API 1.${missing.apiMinor}, this one has ${api.major}.${api.minor}`,
  );
}

/** The host's consent must not depend on what a manager has checked. @throws TaskRefusedError */
export function requireOptions({ ContainerSpec }: TaskSpec, host: NodeDescription): void {
  const problem = containerOptionsProblem(ContainerSpec);
  if (problem !== undefined) throw new TaskRefusedError(problem);
  const missing = missingSupport(host, containerOptions(ContainerSpec));
  if (missing !== undefined) throw new TaskRefusedError(`this host has no ${missing}`);
}
