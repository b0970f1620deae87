/** What a feature may bring to the code that the managers and their clients share. */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import type { Cron } from "../model/cron.js";
import type { Group } from "../model/settings/setting.js";

export interface SharedFeature {
  /** Its labels, with their flags and their keys of the Compose file. */
  readonly settings?: readonly Group[];
  /** Returns the bounds within which the feature chooses a service's number of replicas, if it does. */
  readonly replicaRange?: (frame: Pick<ServiceFrame, "Labels">) => ReplicaRange | undefined;
  /** Returns the first time after `afterMs` at which the feature begins a run of a job with this schedule. */
  readonly nextRunAtMs?: (cron: Cron, afterMs: number) => number | undefined;
}

export interface ReplicaRange {
  readonly min: number;
  readonly max: number;
}
