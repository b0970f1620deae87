/**
 * The scheduler's state of one revision: its requirements and its waiting tasks. Fields are created
 * lazily, because most stored revisions have no tasks.
 */
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { isBackupHelper } from "../../../shared/model/backup.js";
import type { NetworkId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import type { Network } from "../../../shared/model/network.js";
import type { Revision } from "../../../shared/model/revision.js";
import { isAddressJob } from "../../../shared/model/schedule.js";
import type { Service } from "../../../shared/model/service.js";
import type { Task } from "../../../shared/model/task.js";
import type { StoreView } from "../../store/core/view.js";
import { networkDirectories, newMemberVolumes } from "../volumes/core/volume-demands.js";
import { asAddressJob, asBackupHelper, type Demand, demandOf } from "./demand.js";
import { FailureLog } from "./failure-log.js";
import type { RefusalCause } from "./filters.js";
import type { TaskKind } from "./task-kind.js";

/** The state whose events the scheduler observes. Without one, no task has directories that tie it to a host. */
export type ViewSource = () => StoreView | undefined;

export class RevisionState {
  readonly revision: Revision;
  /** Set when its first task is counted. */
  kind: TaskKind | undefined;
  /** Why no node accepted its tasks the last time. */
  refusalCause: RefusalCause | undefined;
  readonly #encrypted: ReadonlyMap<NetworkId, Network>;
  readonly #services: ReadonlyMap<ServiceId, Service>;
  readonly #view: ViewSource;
  #demand: Demand | undefined;
  #waiting: Map<TaskId, Task> | undefined;
  #bound: Map<TaskId, Task> | undefined;
  #failures: FailureLog | undefined;

  /** The caller keeps the maps of all encrypted networks and of all services up to date. */
  constructor(
    revision: Revision,
    encrypted: ReadonlyMap<NetworkId, Network>,
    services: ReadonlyMap<ServiceId, Service>,
    view: ViewSource,
  ) {
    this.#view = view;
    this.revision = revision;
    this.#encrypted = encrypted;
    this.#services = services;
  }

  get serviceId(): ServiceId {
    return this.revision.serviceId;
  }

  get number(): number {
    return this.revision.number;
  }

  get demand(): Demand {
    if (this.#demand !== undefined) return this.#demand;
    const demand = demandOf(this.revision, [...this.#encrypted.values()]);
    const frame = this.#services.get(this.serviceId)?.frame;
    if (isAddressJob(frame)) return (this.#demand = asAddressJob(demand));
    return (this.#demand = isBackupHelper(frame) ? asBackupHelper(demand) : demand);
  }

  /** The encryption of a network has been switched. */
  forgetDemand(): void {
    this.#demand = undefined;
  }

  /** The demand of the tasks in `bound`. It changes with what hosts have mounted, so it is not cached. */
  get boundDemand(): Demand {
    const view = this.#view();
    const shares = view ? networkDirectories(view, this.serviceId, this.number) : [];
    return withNetworkDirectories(this.demand, shares);
  }

  /**
   * The demand of the tasks in `waiting`. A member among them must create its volumes, because a
   * member that already has them is bound to their node.
   */
  get unboundDemand(): Demand {
    const service = this.#services.get(this.serviceId);
    return withMemberVolumes(this.boundDemand, service, this.revision.template);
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

/** Adds the volumes that a new member of the service must create on its node. */
export function withMemberVolumes(
  demand: Demand,
  service: Service | undefined,
  template: TaskSpec,
): Demand {
  const newVolumesOn = service && newMemberVolumes(service, template);
  return newVolumesOn === undefined ? demand : { ...demand, newVolumesOn };
}

export function withNetworkDirectories(demand: Demand, paths: readonly string[]): Demand {
  return paths.length === 0 ? demand : { ...demand, networkDirectories: paths };
}
