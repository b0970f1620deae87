/** The load of autoscaled services, as the leader asks the nodes for it. */
import type { HostUsage } from "../../docker-api/cluster-usage.js";

/** The paths of a node's container API. */
export const NODE_LOAD_PATH = "/skep/v1/load";
export const NODE_LOAD_COMMAND_PATH = "/skep/v1/load/command";

/** The time that the command of a service may take. */
export const LOAD_COMMAND_LIMIT_MS = 5_000;

/** The leader says what to measure, because an agent gets a service's changed labels only with its next task. */
export interface NodeLoadRequest {
  /** The ids of the tasks whose CPU time is wanted. */
  readonly CpuOf: readonly string[];
}

export interface LoadCommandRequest {
  readonly TaskID: string;
  readonly Command: readonly string[];
}

export interface NodeLoadReport {
  readonly Host: Pick<HostUsage, "AtMs" | "Cpus"> & {
    /** The time that all CPUs together have had to spare. It only grows. */
    readonly IdleMs: number;
  };
  /** The CPU time of the requested tasks. Absent if the engine does not answer. */
  readonly CpuMs?: Readonly<Record<string, number>>;
  /** The requests in flight from this host's router, by task. Absent if no router answers. */
  readonly Requests?: Readonly<Record<string, number>>;
}

/** The number that a task's command has printed, or why there is none. */
export type LoadCommandResult = { readonly Value: number } | { readonly Failure: string };
