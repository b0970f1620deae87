/** `/skep/v1/overview…`: the objects of a cluster in short form, and the stream of their changes. */
import type { RaftReport } from "./raft-report.js";
import type { Release } from "./release.js";
import type { ScheduleStatus } from "./service-spec.js";

export interface NodeSummary {
  readonly ID: string;
  readonly Name: string;
  readonly Role: string;
  readonly Availability: string;
  readonly State: string;
  /** Why it is not ready. */
  readonly Message: string;
  readonly Address: string;
}

export interface ServiceSummary {
  readonly ID: string;
  readonly Name: string;
  readonly Version: number;
  /** Empty if the service is in no stack. */
  readonly Stack: string;
  readonly Image: string;
  /** The commit label of the current revision; empty without one. */
  readonly Commit: string;
  /** Ranges as in `service ls`: `*:80-81->80-81/tcp`, `*:auto->53/udp (host)`. */
  readonly Ports: readonly string[];
  /** Volumes and bind mounts. */
  readonly Volumes: readonly VolumeSummary[];
  readonly Revision: number;
  readonly Mode: "replicated" | "global" | "job";
  /** How many tasks claim to be its primary, if it has such a check. */
  readonly Primaries?: "none" | "one" | "several";
  /** Tasks are counted as in `service ls`, but a job that is complete desires none. */
  readonly Running: number;
  readonly Desired: number;
  /** Ids of the secrets and configs of the current revision. */
  readonly Files: readonly string[];
  readonly Update?: UpdateSummary;
  readonly Schedule?: ScheduleStatus;
}

export interface VolumeSummary {
  /** A volume's name or a path of the host; empty for an anonymous volume. */
  readonly Source: string;
  readonly Target: string;
  readonly ReadOnly: boolean;
}

export interface UpdateSummary {
  readonly State: string;
  readonly Message: string;
  readonly StartedAtMs: number;
  readonly CompletedAtMs?: number;
  /** Set while the update holds: the first revision of its canaries. */
  readonly CanaryFrom?: number;
}

export interface TaskSummary {
  readonly ID: string;
  /** The task's name, such as `web.1`. */
  readonly Name: string;
  readonly ServiceID: string;
  /** Empty until the task is placed on a node. */
  readonly NodeID: string;
  readonly Revision: number;
  readonly State: string;
  readonly DesiredState: string;
  readonly Error?: string;
  /** The reason, if it fails its readiness check. */
  readonly NotReady?: string;
  /** The same value as `Role` in the task's status. */
  readonly Role?: string;
  readonly CreatedAtMs: number;
  readonly StartedAtMs?: number;
  readonly EndedAtMs?: number;
}

/**
 * One line of the stream. The first line has all nodes and services; later ones have the objects
 * that changed.
 */
export interface OverviewUpdate {
  /** The role of the client. */
  readonly Role: string;
  readonly Raft: RaftReport;
  readonly Nodes: readonly NodeSummary[];
  readonly Services: readonly ServiceSummary[];
  readonly Tasks: readonly TaskSummary[];
  /** Ids of objects of any kind. */
  readonly Removed: readonly string[];
  /** More tasks follow at once. */
  readonly More: boolean;
}

export interface UsedSpace {
  readonly UsedBytes: number;
  readonly TotalBytes: number;
}

/** One entry of `GET /skep/v1/overview/hosts`. */
export interface HostSummary extends NodeSummary {
  readonly IsLeader: boolean;
  /** The fullest of the file systems that Skep and the engine use. */
  readonly Disk?: UsedSpace;
  readonly Memory?: UsedSpace;
  /** What is no problem but worth knowing, such as why the figures are missing. */
  readonly Remarks: readonly string[];
}

/** One entry of `GET /skep/v1/overview/stacks`. */
export interface StackSummary {
  /** The empty name stands for the services outside of stacks. */
  readonly Name: string;
  /** The tasks of all services except jobs. */
  readonly Running: number;
  readonly Desired: number;
  /** The running deployment, or else the newest release. `docker stack deploy` stores no release. */
  readonly Release?: Pick<Release, "Number" | "Outcome" | "RollbackOf" | "StartedAt">;
  /** Redirects come last. */
  readonly URLs: readonly string[];
  /** Some route of the stack shows a maintenance page. */
  readonly HasMaintenance?: boolean;
}

export interface OverviewRoutes {
  "GET /skep/v1/overview": { lines: OverviewUpdate };
  "GET /skep/v1/overview/hosts": { response: readonly HostSummary[] };
  "GET /skep/v1/overview/stacks": { response: readonly StackSummary[] };
}
