/** What was done and observed in one run of a demonstration or a drill. Times are of the wall clock. */

/** In a `partition`, the host reaches its clients, but not the other hosts. */
export type Fault = "cut" | "kill" | "partition" | "pause";

export interface Incident {
  readonly kind: Fault | "isolation" | "off" | "overload" | "update";
  /** The host is empty if the incident concerns the whole cluster. */
  readonly host: string;
  readonly wasLeader: boolean;
  readonly atMs: number;
  /** When it was repaired, or was over. */
  readonly untilMs: number;
}

export interface RequestOutcome {
  /** The id of a task, or a URL. */
  readonly target: string;
  /** The host that has answered, or an empty string if that is not known. */
  readonly host: string;
  readonly sentAtMs: number;
  readonly endedAtMs: number;
  readonly isAnswered: boolean;
}

export interface Sample {
  readonly atMs: number;
  /** Ids of the tasks that run on the intact hosts. */
  readonly running: readonly string[];
  /** The hosts that the cluster's API calls ready. */
  readonly readyHosts: readonly string[];
}

export interface Recording {
  readonly system: string;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly incidents: readonly Incident[];
  readonly requests: readonly RequestOutcome[];
  /** When the managers answered a call that needs their quorum. */
  readonly calls: { readonly kind: "reads" | "writes"; readonly atMs: readonly number[] };
  readonly samples: readonly Sample[];
}

export function describeIncident({
  host,
  kind,
  wasLeader,
}: Pick<Incident, "host" | "kind" | "wasLeader">): string {
  const name = wasLeader ? `${host} (the leader)` : host;
  return {
    cut: `the cable of ${name} is pulled`,
    kill: `the daemon of ${name} is killed; its tasks run on`,
    partition: `${name} loses the other hosts, but not its clients`,
    pause: `${name} is paused`,
    isolation: `${name} is isolated`,
    off: `${name} is switched off`,
    overload: "all cores are busy, and there are five times as many requests",
    update: "the service is updated, two tasks at a time",
  }[kind];
}
