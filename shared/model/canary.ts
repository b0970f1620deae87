/**
 * Canaries: additional tasks of a new revision, at which an update holds until it is promoted or
 * aborted. Their settings are labels, because Docker's clients drop unknown fields of a spec.
 */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import type { Service } from "./service.js";
import type { Task } from "./task.js";

export const CANARY_LABELS = {
  count: "skep.canary",
  share: "skep.canary.share",
  header: "skep.canary.header",
  maxErrors: "skep.canary.max-errors",
} as const satisfies Record<keyof CanarySettings, string>;

export interface CanarySettings {
  /** 0: updates have no canaries. */
  readonly count: number;
  /** Of the requests to the service's routes, in percent. */
  readonly share?: number;
  /** Requests with this header go to the canaries. */
  readonly header?: { readonly name: string; readonly value: string };
  /** The canaries are aborted when more of their answers have a status of 500 or above, in percent. */
  readonly maxErrors?: number;
}

/** A matcher of Caddy reads neither `*` nor braces as text. */
const HEADER = /^(?<name>[A-Za-z0-9][\w-]{0,63})(?:=|: ?)(?<value>[\w.~@+=:/-]{1,128})$/;
const PERCENT = /^(?:100|\d{1,2}(?:\.\d{1,2})?)%?$/;
const COUNT = /^\d{1,6}$/;

/** Invalid labels have no effect. Only a leader of an earlier release stores them. */
export function canarySettings({ Labels = {} }: Pick<ServiceFrame, "Labels">): CanarySettings {
  const number = (label: string, form: RegExp): number | undefined =>
    form.test(Labels[label] ?? "") ? Number.parseFloat(Labels[label] ?? "") : undefined;
  const share = number(CANARY_LABELS.share, PERCENT);
  const maxErrors = number(CANARY_LABELS.maxErrors, PERCENT);
  const { name, value } = HEADER.exec(Labels[CANARY_LABELS.header] ?? "")?.groups ?? {};
  return {
    count: number(CANARY_LABELS.count, COUNT) ?? 0,
    ...(share !== undefined && { share }),
    ...(name !== undefined && value !== undefined && { header: { name, value } }),
    ...(maxErrors !== undefined && { maxErrors }),
  };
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
 * Whether an update holds whose canaries get only the requests that routers choose for them. Without a
 * share or a header, they get connections as any other task does.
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
