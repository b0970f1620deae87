/**
 * Fills in the defaults of a spec, once, when the API accepts it. The completed spec is stored, so
 * that a later release with other defaults cannot change a running service.
 *
 * The values are Docker's (moby's spec conversion and SwarmKit's own defaults), except for the
 * heartbeat period and the Raft ticks, which last 50 ms (Docker's: one second). As in Docker, an
 * absent section gets all its defaults, while an absent number in a given section is Go's zero: no
 * `UpdateConfig` means one slot at a time, an `UpdateConfig` without `Parallelism` means all at
 * once.
 *
 * Pure and idempotent; unknown fields are kept.
 */
import type { Static, TSchema } from "@sinclair/typebox";

import { DAY_NS, NS_PER_MS, SECOND_NS } from "../core/time.js";
import { canonicalForm } from "./canonical-form.js";
import type { ContainerSpec } from "./container-spec.js";
import type { EndpointSpec } from "./endpoint.js";
import {
  type RollbackConfig,
  type ServiceMode,
  ServiceSpec,
  type UpdateConfig,
} from "./service-spec.js";
import { SwarmSpec } from "./swarm-spec.js";
import type { RestartPolicy, TaskSpec } from "./task-spec.js";

const RESTART_DELAY_NS = 5 * SECOND_NS;
const UPDATE_MONITOR_NS = 5 * SECOND_NS;
const STOP_GRACE_PERIOD_NS = 10 * SECOND_NS;
/** Docker's is 5 s; a tenth of it detects lost hosts within seconds. */
const HEARTBEAT_PERIOD_NS = 500 * NS_PER_MS;
/** This is longer than the cycle of a host that repeatedly fails shortly after its start. */
const REBALANCE_COOL_DOWN_NS = 60 * SECOND_NS;
const NODE_CERT_EXPIRY_NS = 90 * DAY_NS;

/** The default for an absent update config. */
const ONE_AT_A_TIME: RollbackConfig = { Parallelism: 1 };

/** A service spec with all defaults filled in. */
export type CompleteServiceSpec = ServiceSpec &
  Required<Pick<ServiceSpec, "Labels" | "Mode" | "TaskTemplate" | "EndpointSpec">>;

export function completeServiceSpec(spec: ServiceSpec): CompleteServiceSpec {
  const input = canonical(ServiceSpec, spec);
  const mode = completeMode(input.Mode ?? {});
  return {
    ...input,
    Labels: input.Labels ?? {},
    Mode: mode,
    TaskTemplate: completeTaskSpec(input.TaskTemplate ?? {}),
    EndpointSpec: completeEndpointSpec(input.EndpointSpec ?? {}),
    // Jobs are never updated in place, and Docker rejects a job with an update config.
    ...(isJob(mode) ? {} : completeUpdates(input)),
  };
}

/** Docker shows these for every service, also for jobs, whose specs must not have them. */
export function completeUpdates({
  UpdateConfig: update = ONE_AT_A_TIME,
  RollbackConfig: rollback = ONE_AT_A_TIME,
}: ServiceSpec): Required<Pick<ServiceSpec, "UpdateConfig" | "RollbackConfig">> {
  return { UpdateConfig: completeUpdate(update), RollbackConfig: completeUpdate(rollback) };
}

function isJob(mode: ServiceMode): boolean {
  return mode.ReplicatedJob !== undefined || mode.GlobalJob !== undefined;
}

function completeMode(mode: ServiceMode): ServiceMode {
  if (mode.ReplicatedJob !== undefined) {
    const maxConcurrent = mode.ReplicatedJob.MaxConcurrent ?? 1;
    const job = { MaxConcurrent: maxConcurrent, TotalCompletions: maxConcurrent };
    return { ...mode, ReplicatedJob: { ...job, ...mode.ReplicatedJob } };
  }
  if (mode.Global !== undefined || mode.GlobalJob !== undefined) return mode;
  return { ...mode, Replicated: { Replicas: 1, ...mode.Replicated } };
}

function completeTaskSpec(task: TaskSpec): TaskSpec {
  return {
    Resources: {},
    Placement: {},
    ForceUpdate: 0,
    ...task,
    Runtime: task.Runtime === undefined || task.Runtime === "" ? "container" : task.Runtime,
    RestartPolicy: completeRestartPolicy(task.RestartPolicy ?? {}),
    ...(task.ContainerSpec === undefined
      ? {}
      : { ContainerSpec: completeContainerSpec(task.ContainerSpec) }),
  };
}

function completeRestartPolicy(policy: RestartPolicy): RestartPolicy {
  return { Condition: "any", Delay: RESTART_DELAY_NS, MaxAttempts: 0, Window: 0, ...policy };
}

function completeContainerSpec(container: ContainerSpec): ContainerSpec {
  return {
    StopGracePeriod: STOP_GRACE_PERIOD_NS,
    Isolation: "default",
    DNSConfig: {},
    ...container,
  };
}

/** Completes an update or a rollback config; they differ only in the values of `FailureAction`. */
function completeUpdate<C extends UpdateConfig>(config: C) {
  return {
    Parallelism: 0,
    Delay: 0,
    FailureAction: "pause" as const,
    MaxFailureRatio: 0,
    Order: "stop-first" as const,
    ...config,
    Monitor: monitorOf(config),
  };
}

/** Go clients send 0 for an absent monitor period, and Docker treats both as absent. */
function monitorOf(config: UpdateConfig): number {
  return config.Monitor === undefined || config.Monitor === 0 ? UPDATE_MONITOR_NS : config.Monitor;
}

function completeEndpointSpec(endpoint: EndpointSpec): EndpointSpec {
  return {
    Mode: "vip",
    ...endpoint,
    ...(endpoint.Ports === undefined
      ? {}
      : {
          Ports: endpoint.Ports.map((port) => ({
            Protocol: "tcp" as const,
            PublishMode: "ingress" as const,
            ...port,
          })),
        }),
  };
}

const DEFAULT_SWARM_SPEC = {
  Name: "default",
  Labels: {},
  Orchestration: {
    TaskHistoryRetentionLimit: 5,
    PlacementStrategy: "spread",
    Rebalance: { When: "on-request", Parallelism: 1, CoolDown: REBALANCE_COOL_DOWN_NS },
    RestartBackOff: { FreeRestarts: 5, First: SECOND_NS, Limit: 60 * SECOND_NS },
    NodeAvoidance: { Failures: 5, Within: 300 * SECOND_NS },
    OrphanAfter: DAY_NS,
    StopPatience: 60 * SECOND_NS,
  },
  Raft: {
    SnapshotInterval: 10_000,
    KeepOldSnapshots: 0,
    LogEntriesForSlowFollowers: 500,
    ElectionTick: 10,
    HeartbeatTick: 2,
  },
  Dispatcher: {
    HeartbeatPeriod: HEARTBEAT_PERIOD_NS,
    SilenceLimit: 3 * SECOND_NS,
    SessionLimit: 30 * SECOND_NS,
    EngineLimit: 10 * SECOND_NS,
  },
  CAConfig: { NodeCertExpiry: NODE_CERT_EXPIRY_NS },
  EncryptionConfig: { AutoLockManagers: false },
  TaskDefaults: {},
} as const satisfies SwarmSpec;

/** A swarm spec with all defaults filled in. */
export type CompleteSwarmSpec = Required<SwarmSpec>;

export function completeSwarmSpec(spec: SwarmSpec): CompleteSwarmSpec {
  return overlay(DEFAULT_SWARM_SPEC, spec);
}

/** The spec after `POST /swarm/update`: `sent` overrides the present one. */
export function mergeSwarmSpec(present: SwarmSpec, sent: SwarmSpec): CompleteSwarmSpec {
  return overlay(completeSwarmSpec(present), sent);
}

/**
 * Go clients send 0 for these fields if they are absent, and 0 is not a valid value for any of
 * them.
 */
const RAFT_ZERO_MEANS_ABSENT = [
  "SnapshotInterval",
  "LogEntriesForSlowFollowers",
  "ElectionTick",
  "HeartbeatTick",
] as const;

/** Go clients also send an empty name for an absent one. */
function overlay(base: CompleteSwarmSpec, sent: SwarmSpec): CompleteSwarmSpec {
  const input = canonical(SwarmSpec, sent);
  const { Raft: raft = {}, Dispatcher: dispatcher = {}, CAConfig: ca = {} } = input;
  return {
    ...base,
    ...input,
    Name: input.Name === undefined || input.Name === "" ? base.Name : input.Name,
    Labels: { ...(sent.Labels ?? base.Labels) },
    Orchestration: {
      ...base.Orchestration,
      ...input.Orchestration,
      Rebalance: { ...base.Orchestration.Rebalance, ...input.Orchestration?.Rebalance },
      RestartBackOff: {
        ...base.Orchestration.RestartBackOff,
        ...input.Orchestration?.RestartBackOff,
      },
      NodeAvoidance: {
        ...base.Orchestration.NodeAvoidance,
        ...input.Orchestration?.NodeAvoidance,
      },
    },
    Raft: { ...base.Raft, ...withoutZeros(raft, RAFT_ZERO_MEANS_ABSENT) },
    Dispatcher: { ...base.Dispatcher, ...withoutZeros(dispatcher, ["HeartbeatPeriod"]) },
    CAConfig: { ...base.CAConfig, ...withoutZeros(ca, ["NodeCertExpiry"]) },
    EncryptionConfig: { ...base.EncryptionConfig, ...input.EncryptionConfig },
    TaskDefaults: { ...base.TaskDefaults, ...input.TaskDefaults },
  };
}

function withoutZeros<T extends object>(
  config: T,
  names: readonly (keyof T & string)[],
): Partial<T> {
  const zeroMeansAbsent = new Set<string>(names);
  const kept = Object.entries(config).filter(
    ([name, value]) => value !== 0 || !zeroMeansAbsent.has(name),
  );
  return Object.fromEntries(kept) as Partial<T>;
}

function canonical<T extends TSchema>(schema: T, value: Static<T>): Static<T> {
  return canonicalForm(schema, value);
}
