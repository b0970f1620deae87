/** A service: the user's spec and the status of its tasks, updates and rebalances. */
import { type Static, Type } from "@sinclair/typebox";

import { Endpoint, EndpointSpec } from "./endpoint.js";
import { JobIteration, OBJECT_FIELDS } from "./object-version.js";
import { choice, Nanoseconds, reply, struct, Text, TextMap, Timestamp, Uint64 } from "./schema.js";
import { NetworkAttachmentConfig, TaskSpec } from "./task-spec.js";

export const ReplicatedService = struct({ Replicas: Uint64 });
export type ReplicatedService = Static<typeof ReplicatedService>;

export const ReplicatedJob = struct({ MaxConcurrent: Uint64, TotalCompletions: Uint64 });
export type ReplicatedJob = Static<typeof ReplicatedJob>;

/** At most one is set; none means replicated. */
export const ServiceMode = struct({
  Replicated: ReplicatedService,
  Global: struct({}),
  ReplicatedJob,
  GlobalJob: struct({}),
});
export type ServiceMode = Static<typeof ServiceMode>;

const UPDATE_FIELDS = {
  /** Slots at a time; 0 means all at once. */
  Parallelism: Uint64,
  Delay: Nanoseconds,
  Monitor: Nanoseconds,
  /** A ratio from 0 to 1. */
  MaxFailureRatio: Type.Number(),
  Order: choice("stop-first", "start-first"),
};

export const UpdateConfig = struct({
  ...UPDATE_FIELDS,
  FailureAction: choice("continue", "pause", "rollback"),
});
export type UpdateConfig = Static<typeof UpdateConfig>;

/** A failed rollback cannot be rolled back: as in Docker, `rollback` is accepted and pauses it. */
export const RollbackConfig = UpdateConfig;
export type RollbackConfig = Static<typeof RollbackConfig>;

export const ServiceSpec = struct({
  Name: Text,
  Labels: TextMap,
  TaskTemplate: TaskSpec,
  Mode: ServiceMode,
  UpdateConfig,
  RollbackConfig,
  /** Deprecated; `TaskTemplate.Networks` takes precedence. */
  Networks: Type.Array(NetworkAttachmentConfig),
  EndpointSpec,
});
export type ServiceSpec = Static<typeof ServiceSpec>;

/** A service spec without its task template, which is stored in revisions. */
export type ServiceFrame = Omit<ServiceSpec, "TaskTemplate">;

export const UpdateState = choice(
  "updating",
  "paused",
  "completed",
  "rollback_started",
  "rollback_paused",
  "rollback_completed",
);
export type UpdateState = Static<typeof UpdateState>;

export const UpdateStatus = struct({
  State: UpdateState,
  StartedAt: Timestamp,
  CompletedAt: Timestamp,
  Message: Text,
  /** Extension: the number of canaries, while the update holds at them. */
  Canaries: Uint64,
});
export type UpdateStatus = Static<typeof UpdateStatus>;

/** Extension: status of the last rebalance since the last change of the service. */
export const RebalanceStatus = struct({
  State: choice("rebalancing", "completed"),
  /** Whether a user or the cluster started it. */
  By: choice("user", "cluster"),
  StartedAt: Timestamp,
  CompletedAt: Timestamp,
  /** Number of tasks moved. */
  Moved: Uint64,
  /** Ids of nodes on which no moved task could start. */
  Avoided: Type.Array(Text),
  Message: Text,
});
export type RebalanceStatus = Static<typeof RebalanceStatus>;

/** Extension: included when a service with a minimum of ready tasks is inspected. */
const AvailabilityStatus = struct({
  Minimum: Uint64,
  Ready: Uint64,
  /** A sentence for each of the first stops that the minimum holds back. */
  Waits: Type.Array(Text),
});

/** Included in lists requested with `status=true`. */
export const ServiceStatus = reply(
  { RunningTasks: Uint64, DesiredTasks: Uint64, CompletedTasks: Uint64 },
  {},
);
export type ServiceStatus = Static<typeof ServiceStatus>;

export const JobStatus = reply({ JobIteration }, { LastExecution: Timestamp });
export type JobStatus = Static<typeof JobStatus>;

export const JobRun = reply(
  {
    Number: Uint64,
    State: choice("running", "completed", "failed", "skipped"),
    /** Why it failed or was skipped; otherwise empty. */
    Message: Text,
    StartedAt: Timestamp,
  },
  {
    /** The time of the schedule; absent if a user started it. */
    DueAt: Timestamp,
    EndedAt: Timestamp,
    /** Ids, oldest first. Only explanations and the overview have them. */
    Tasks: Type.Array(Text),
  },
);
export type JobRun = Static<typeof JobRun>;

/** Extension: the next time of a scheduled job, and its last runs, newest first. */
export const ScheduleStatus = reply(
  { Schedule: Text, Suspended: Type.Boolean(), Runs: Type.Array(JobRun) },
  { NextAt: Timestamp },
);
export type ScheduleStatus = Static<typeof ScheduleStatus>;

export const Service = reply(
  { ...OBJECT_FIELDS, Spec: ServiceSpec, Endpoint },
  {
    PreviousSpec: ServiceSpec,
    UpdateStatus,
    RebalanceStatus,
    AvailabilityStatus,
    ServiceStatus,
    JobStatus,
    ScheduleStatus,
  },
);
export type Service = Static<typeof Service>;

/** Docker writes `null` for no warnings; Go clients treat it like a missing list. */
const Warnings = Type.Union([Type.Array(Text), Type.Null()]);

export const ServiceCreateResponse = reply({ ID: Text }, { Warnings });
export type ServiceCreateResponse = Static<typeof ServiceCreateResponse>;

export const ServiceUpdateResponse = struct({ Warnings });
export type ServiceUpdateResponse = Static<typeof ServiceUpdateResponse>;

export interface ServiceRoutes {
  "GET /services": { response: readonly Service[] };
  "GET /services/:id": { response: Service };
  "GET /services/:id/logs": { download: true };
  "POST /services/create": { body: ServiceSpec; response: ServiceCreateResponse };
  "POST /services/:id/update": { body: ServiceSpec; response: ServiceUpdateResponse };
  "DELETE /services/:id": { response: undefined };
  "POST /skep/v1/services/:id/promote": { response: undefined };
  "POST /skep/v1/services/:id/abort": { response: undefined };
  "POST /skep/v1/services/:id/rebalance": { response: undefined };
  "POST /skep/v1/services/:id/rollback": { response: ServiceUpdateResponse };
  /** The response to a repeated request is empty if its run is not listed any more. */
  "POST /skep/v1/services/:id/run": { response: JobRun | undefined };
}
