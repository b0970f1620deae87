/** What nodes and tasks use, as `GET /skep/v1/usage` and the nodes report it. */

/** The path of the managers' API, and of the container API of a node. */
export const USAGE_PATH = "/skep/v1/usage";

/** Times only grow: a rate is the difference between two reports. */
export interface HostUsage {
  /** The time by the host's monotonic clock. */
  readonly AtMs: number;
  /** CPU time of all processes, on all CPUs together. */
  readonly CpuMs: number;
  readonly Cpus: number;
  readonly MemoryBytes: number;
  readonly MemoryTotalBytes: number;
  /** The disks of the engine, of volumes and of `skepd`, the fullest first. Absent up to release 0.4.0. */
  readonly Disks?: readonly DiskUsage[];
}

export interface DiskUsage {
  /** A directory on this file system. */
  readonly Path: string;
  readonly UsedBytes: number;
  /** The size without the space that is reserved for root, so that the percentage matches `df`. */
  readonly TotalBytes: number;
  readonly UsedInodes: number;
  /** It is 0 if the file system has no limit. */
  readonly TotalInodes: number;
}

export interface TaskUsage {
  readonly CpuMs: number;
  /** The memory, without the page cache. */
  readonly MemoryBytes: number;
}

/** A node's own report. */
export interface NodeReport {
  readonly Host: HostUsage;
  /** The usage of the running tasks, by their ids. */
  readonly Tasks: Readonly<Record<string, TaskUsage>>;
}

export interface NodeWithUsage {
  readonly ID: string;
  readonly Hostname: string;
  readonly State: string;
  readonly Availability: string;
  readonly Usage?: HostUsage;
  /** Why there is no usage. */
  readonly Error?: string;
}

/** A task that should run. */
export interface TaskWithUsage {
  readonly ID: string;
  /** The task's name, such as `web.1`. */
  readonly Name: string;
  readonly Service: string;
  /** Id and hostname; absent before the task is placed. */
  readonly NodeID?: string;
  readonly Node?: string;
  readonly State: string;
  /** Why it waits or failed. */
  readonly Error?: string;
  /** The restarts of its slot, as far as the restart policy still counts them. */
  readonly Restarts: number;
  readonly Usage?: TaskUsage;
}

export interface ClusterUsage {
  readonly Nodes: readonly NodeWithUsage[];
  readonly Tasks: readonly TaskWithUsage[];
}

/** One entry of `GET /skep/v1/usage/history`. */
export interface UsagePoint {
  /** Wall clock of the manager. */
  readonly AtMs: number;
  /** Busy CPUs, on average since the entry before. */
  readonly Cpus: number;
  readonly MemoryBytes: number;
}

export interface UsageRoutes {
  "GET /skep/v1/usage": { response: ClusterUsage };
  "GET /skep/v1/usage/history": { response: readonly UsagePoint[] };
}
