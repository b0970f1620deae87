/**
 * The scheduler's state of one revision: its requirements and its waiting tasks. Fields are created
 * lazily, because most stored revisions have no tasks.
 */
import type { NetworkId, ServiceId, TaskId } from "../../../../shared/model/ids.js";
import type { Network } from "../../../../shared/model/network.js";
import type { Revision } from "../../../../shared/model/revision.js";
import type { Task } from "../../../../shared/model/task.js";
import { type Demand, demandOf } from "./demand.js";
import { FailureLog } from "./failure-log.js";
import type { RefusalCause } from "./filters.js";
import type { TaskKind } from "./task-kind.js";

export class RevisionState {
  readonly revision: Revision;
  /** Set when its first task is counted. */
  kind: TaskKind | undefined;
  /** Why no node accepted its tasks the last time. */
  refusalCause: RefusalCause | undefined;
  readonly #encrypted: ReadonlyMap<NetworkId, Network>;
  #demand: Demand | undefined;
  #waiting: Map<TaskId, Task> | undefined;
  #bound: Map<TaskId, Task> | undefined;
  #failures: FailureLog | undefined;

  /** @param encrypted all encrypted networks, kept up to date by the caller */
  constructor(revision: Revision, encrypted: ReadonlyMap<NetworkId, Network>) {
    this.revision = revision;
    this.#encrypted = encrypted;
  }

  get serviceId(): ServiceId {
    return this.revision.serviceId;
  }

  get number(): number {
    return this.revision.number;
  }

  get demand(): Demand {
    return (this.#demand ??= demandOf(this.revision, [...this.#encrypted.values()]));
  }

  /** Tasks that may go to any eligible node. */
  get waiting(): Map<TaskId, Task> {
    return (this.#waiting ??= new Map());
  }

  /** Tasks bound to one node: those of global services and of a rebalance. */
  get bound(): Map<TaskId, Task> {
    return (this.#bound ??= new Map());
  }

  get failures(): FailureLog {
    return (this.#failures ??= new FailureLog());
  }

  get waitingCount(): number {
    return (this.#waiting?.size ?? 0) + (this.#bound?.size ?? 0);
  }

  /** @returns whether the task had been waiting */
  removeWaiting(taskId: TaskId): boolean {
    return (this.#waiting?.delete(taskId) ?? false) || (this.#bound?.delete(taskId) ?? false);
  }
}
