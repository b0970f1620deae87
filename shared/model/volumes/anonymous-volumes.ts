/**
 * Anonymous volumes come from a `VOLUME` of the image, or from a mount without a source. Agents report
 * them and keep the last copies, and the leader decides which task takes them over.
 */
import type { Mount } from "../../docker-api/mount.js";
import { isOneOff } from "../one-off.js";
import { type Labels, readSetting } from "../settings/setting.js";
import { ANONYMOUS_VOLUMES } from "../settings/table/volumes.js";
import { STACK_LABEL } from "../stack.js";

export const ANONYMOUS_VOLUMES_LABEL = ANONYMOUS_VOLUMES.labels.policy;

/** The format of the state that has `Task.inheritedVolumes`. */
export const INHERITED_VOLUMES_FORMAT = 10;

/** @param labels of the container @returns undefined if the user has not chosen */
export function anonymousVolumePolicy(labels: Labels | undefined): "keep" | "renew" | undefined {
  return readSetting(ANONYMOUS_VOLUMES.rows.policy, labels);
}

/**
 * Whether the agent reports the container's anonymous volumes and keeps their last copies. Otherwise they
 * are removed with the container, as in Docker Swarm.
 */
export function tracksAnonymousVolumes(labels: Labels = {}): boolean {
  if (isOneOff({ Labels: labels })) return false;
  const policy = anonymousVolumePolicy(labels);
  return policy === undefined ? STACK_LABEL in labels : policy === "keep";
}

/** Whether the name has the form of those that the engine generates. */
export function isGeneratedVolumeName(name: string): boolean {
  return /^[0-9a-f]{64}$/.test(name);
}

/** Orders volumes by their last use, the latest last. */
export function compareUse(a: { readonly UsedAt: string }, b: { readonly UsedAt: string }): number {
  return Date.parse(a.UsedAt) - Date.parse(b.UsedAt);
}

export function isAnonymousMount({ Source = "", Type }: Mount): boolean {
  return Type === "volume" && Source === "";
}

export function mountAt(mounts: readonly Mount[], path: string): Mount | undefined {
  return mounts.find(({ Target = "" }) => isSamePath(Target, path));
}

/** Images and Compose files also write `/data/` for `/data`. */
export function isSamePath(a: string, b: string): boolean {
  return withoutSpareSlashes(a) === withoutSpareSlashes(b);
}

function withoutSpareSlashes(path: string): string {
  return path
    .split("/")
    .filter((part) => part !== "" && part !== ".")
    .join("/");
}
