/**
 * Tracks what one session has sent to its agent and what is pending: first a complete set, then
 * increments with consecutive sequence numbers. While the agent is slow, only the ids of changed
 * tasks are kept; too many of them are replaced by a complete set.
 */
import type { AssignmentSet } from "../../../shared/model/assignment.js";
import type { Fence } from "../../../shared/model/fence.js";
import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import { type NodeNetworks, withoutOwnPeers } from "../../../shared/model/node-networks.js";
import { Differ } from "../../../shared/model/patch.js";
import type { PoolAssignments } from "../../../shared/model/standby/replication.js";
import type { Task } from "../../../shared/model/task.js";
import type { StoreView } from "../../store/core/view.js";
import { assignedTasks, isAssignedTo, SentTemplates } from "./assignments.js";
import { SentDependencies } from "./task-dependencies.js";

/** With more changes than this, a complete set is hardly larger. */
export const MAX_PENDING_CHANGES = 10_000;

/**
 * The fields that identify the elements of the lists in a network state. The first field that an
 * element has counts.
 */
const KEYS = ["networkId", "taskId", "serviceId", "publishedPort", "address", "nodeId", "cidr"];

/** All sessions use one differ, because their states share the long lists. */
const differ = new Differ((element) => {
  if (typeof element !== "object" || element === null) return element;
  return (element as Readonly<Record<string, unknown>>)[KEYS.find((key) => key in element) ?? ""];
});

export class AssignmentSession {
  readonly #nodeId: NodeId;
  readonly #networksAs: "patch" | "whole";
  readonly #templates = new SentTemplates();
  readonly #dependencies = new SentDependencies();
  readonly #changed = new Set<TaskId>();
  #pending: "complete" | "incremental" = "complete";
  #sequence = 0;
  /** The network state that was last sent. */
  #networks: NodeNetworks | undefined;
  #areNetworksPending = false;
  #holds: readonly string[] = [];
  #areHoldsPending = false;
  #pool: PoolAssignments | undefined;
  #isPoolPending = false;

  /** @param networksAs `whole` for an agent of an earlier release */
  constructor(nodeId: NodeId, networksAs: "patch" | "whole" = "whole") {
    this.#networksAs = networksAs;
    this.#nodeId = nodeId;
  }

  taskChanged(taskId: TaskId): void {
    if (this.#pending === "complete") return;
    this.#changed.add(taskId);
    if (this.#changed.size > MAX_PENDING_CHANGES) this.needsFullSync();
  }

  /** The network state differs from the one last sent. */
  networksChanged(): void {
    this.#areNetworksPending = true;
  }

  setHolds(holds: readonly string[]): void {
    this.#areHoldsPending ||= holds.join() !== this.#holds.join();
    this.#holds = holds;
  }

  setPool(pool: PoolAssignments | undefined): void {
    this.#isPoolPending ||= JSON.stringify(pool) !== JSON.stringify(this.#pool);
    this.#pool = pool;
  }

  /** The agent missed a message, or there are too many changes. */
  needsFullSync(): void {
    this.#pending = "complete";
    this.#changed.clear();
    this.#templates.clear();
    this.#dependencies.clear();
  }

  /** Whether there is anything to send. */
  get hasPending(): boolean {
    return (
      this.#pending === "complete" ||
      this.#changed.size > 0 ||
      this.#areNetworksPending ||
      this.#areHoldsPending ||
      this.#isPoolPending
    );
  }

  /**
   * Returns the next set, which then counts as sent; undefined if the agent is up to date.
   * @param networks the same object as long as it has not changed
   */
  next(view: StoreView, fence: Fence, networks?: NodeNetworks): AssignmentSet | undefined {
    if (!this.hasPending) return undefined;
    const { tasks, removed } =
      this.#pending === "complete"
        ? { tasks: assignedTasks(view, this.#nodeId), removed: [] }
        : this.#increment(view);
    const kind = this.#pending;
    const networkFields = this.#networksSince(
      kind === "complete" ? undefined : this.#networks,
      networks,
    );
    this.#networks = networks;
    this.#areNetworksPending = false;
    this.#areHoldsPending = false;
    this.#isPoolPending = false;
    this.#pending = "incremental";
    this.#changed.clear();
    this.#sequence += 1;
    const templates = this.#templates.missing(view, tasks);
    this.#dependencies.forgetUnneeded(view, () => assignedTasks(view, this.#nodeId));
    const sequence = this.#sequence;
    return {
      fence,
      kind,
      sequence,
      tasks,
      removed,
      templates,
      ...networkFields,
      ...(this.#holds.length > 0 && { holds: this.#holds }),
      ...(this.#pool && { pool: this.#pool }),
      ...this.#dependencies.missing(view, tasks),
    };
  }

  #networksSince(
    before: NodeNetworks | undefined,
    after: NodeNetworks | undefined,
  ): Pick<AssignmentSet, "networks" | "networksPatch"> {
    if (after === undefined || after === before) return {};
    if (this.#networksAs === "whole") return { networks: withoutOwnPeers(after) };
    // An equal state is sent too, because stops wait for the report that it is applied.
    return { networksPatch: differ.between(before, after) ?? { fields: {} } };
  }

  #increment(view: StoreView): { readonly tasks: Task[]; readonly removed: TaskId[] } {
    const tasks: Task[] = [];
    const removed: TaskId[] = [];
    for (const taskId of [...this.#changed].sort()) {
      const task = view.task(taskId);
      if (task !== undefined && isAssignedTo(task, this.#nodeId)) tasks.push(task);
      else removed.push(taskId);
    }
    return { tasks, removed };
  }
}
