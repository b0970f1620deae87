/**
 * The state that an agent keeps across restarts, and the interface of its storage. `TaskDb`
 * implements it on disk; the simulation keeps it in memory, so that it controls what a crash loses.
 */
import type { TaskTemplate } from "../../shared/model/assignment.js";
import type { Fence } from "../../shared/model/fence.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { PoolAssignments } from "../../shared/model/standby/replication.js";
import type { Task, TaskStatus } from "../../shared/model/task.js";

export interface StoredAssignments {
  readonly fence: Fence;
  /** `host:port` of every manager in the most recent list. */
  readonly managers: readonly string[];
  readonly tasks: readonly Task[];
  readonly templates: readonly TaskTemplate[];
  readonly pool?: PoolAssignments;
}

export interface StoredStatus {
  readonly taskId: TaskId;
  readonly status: TaskStatus;
  /** `pending`: no manager has confirmed yet that it is stored. */
  readonly delivery: "pending" | "stored";
}

export interface StoredAgentState {
  readonly assignments: StoredAssignments;
  readonly statuses: readonly StoredStatus[];
  /** `none`: no stored state was found, so unknown tasks may be running on this host. */
  readonly memory: "kept" | "none";
}

export interface AgentStorage {
  read(): Promise<StoredAgentState>;
  /** Resolves once the data survives a power failure. */
  saveAssignments(assignments: StoredAssignments): Promise<void>;
  /**
   * Schedules a write of what `statuses` returns at that time; calls made before the write are
   * merged into it.
   */
  saveStatuses(statuses: () => readonly StoredStatus[]): void;
  /** Resolves when all pending writes are done. */
  flush(): Promise<void>;
  /** Called when the node leaves: no assignment or status of the old cluster may be used again. */
  clear(): Promise<void>;
}
