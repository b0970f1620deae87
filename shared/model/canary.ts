/**
 * Canaries: additional tasks of a new revision, at which an update holds until it is promoted or
 * aborted. Their settings are labels, because Docker's clients drop unknown fields of a spec.
 */
import { formatDuration } from "../core/format-duration.js";
import type { ServiceFrame } from "../docker-api/service-spec.js";
import type { Service } from "./service.js";
import { CANARY } from "./settings/table/canary.js";
import type { Task } from "./task.js";

export const CANARY_LABELS = CANARY.labels;

/** These settings need a route, because only routers select and count requests. */
export const ROUTED_CANARY_LABELS = [
  CANARY_LABELS.share,
  CANARY_LABELS.header,
  CANARY_LABELS.maxErrors,
];

export type CanarySettings = ReturnType<typeof CANARY.read>;

export function canarySettings({ Labels }: Pick<ServiceFrame, "Labels">): CanarySettings {
  return CANARY.read(Labels);
}

/** Whether the cluster promotes or aborts the canaries after a time. */
export function hasTimedCanaries(frame: ServiceFrame): boolean {
  const { abortAfter, promoteAfter } = canarySettings(frame);
  return abortAfter !== undefined || promoteAfter !== undefined;
}

/** Says when the cluster ends the hold. @returns undefined if it waits for a user */
export function describeTimedCanaries(frame: ServiceFrame): string | undefined {
  const { abortAfter, promoteAfter } = canarySettings(frame);
  if (promoteAfter !== undefined)
    return `the canaries are promoted once they have worked for ${formatDuration(promoteAfter)}`;
  if (abortAfter === undefined) return undefined;
  return `the canaries are aborted unless \`skep service promote ${frame.Name ?? ""}\` runs within ${formatDuration(abortAfter)}`;
}

/** The first revision of canaries; undefined unless an update holds. */
export function canaryRevision(service: Service | undefined): number | undefined {
  return service?.update?.canaryFrom;
}

export function isCanary(
  service: Service | undefined,
  { revision }: Pick<Task, "revision">,
): boolean {
  return revision >= (canaryRevision(service) ?? Infinity);
}

/**
 * Whether an update holds, and its canaries get only the requests that routers choose for them. If
 * neither a share nor a header is set, canaries get connections as any other task does.
 */
export function selectsCanaryRequests(service: Service | undefined): boolean {
  if (service === undefined || canaryRevision(service) === undefined) return false;
  const { header, share } = canarySettings(service.frame);
  return header !== undefined || share !== undefined;
}

/** The number of canaries that an update to this spec holds at. */
export function canaryCount(frame: ServiceFrame): number {
  return Math.min(canarySettings(frame).count, frame.Mode?.Replicated?.Replicas ?? 0);
}

/** The revision that the other tasks keep, and that an abort returns to; undefined without a hold. */
export function stableRevision(service: Service | undefined): number | undefined {
  return canaryRevision(service) === undefined ? undefined : service?.previous?.revision;
}

/** The revisions that new tasks can get: the current one, and during a hold the stable one. */
export function wantedRevisions(service: Service): readonly number[] {
  const stable = stableRevision(service);
  return stable === undefined ? [service.revision] : [service.revision, stable];
}
