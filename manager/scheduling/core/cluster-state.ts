/**
 * The scheduler's in-memory state: nodes with their load, tasks that wait for a node, and
 * placements that are not committed yet. Updated from committed events. A placement reserves its
 * resources as soon as it is decided, so that later passes cannot assign them twice.
 */
import type { PlacementStrategy } from "../../../shared/docker-api/swarm-spec.js";
import { assert } from "../../../shared/errors/assert.js";
import type { Cluster } from "../../../shared/model/cluster.js";
import { needsIpsec } from "../../../shared/model/encryption-switch.js";
import type { NetworkId, NodeId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import type { Network } from "../../../shared/model/network.js";
import type { Node } from "../../../shared/model/node.js";
import { holdsResources } from "../../../shared/model/resources.js";
import type { Revision } from "../../../shared/model/revision.js";
import type { Service } from "../../../shared/model/service.js";
import type { TaskLookup } from "../../../shared/model/successor.js";
import { isPlaced, type Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import { AvoidedNodes } from "./avoided-nodes.js";
import type { Demand } from "./demand.js";
import { couldUnblock, freesCapacity, hasEnded, hasSameLoad, isWaiting } from "./event-effects.js";
import { avoidanceSettings } from "./failure-log.js";
import { NodeIndex } from "./node-index.js";
import type { NodeLoad } from "./node-load.js";
import { placeBoundTasks, type Placement, type TriedNodes } from "./place-tasks.js";
import { type Refusal, refusalsOf } from "./refusals.js";
import { RevisionState, type ViewSource } from "./revision-state.js";
import { nodesOfStackVolumes } from "./stack-volumes.js";
import { Successions } from "./successions.js";
import { TaskKind } from "./task-kind.js";

/** A change of one object in the store; a subset of the store's own event type. */
export type SchedulerEvent =
  | { readonly type: "cluster"; readonly before?: Cluster; readonly after?: Cluster }
  | { readonly type: "node"; readonly before?: Node; readonly after?: Node }
  | { readonly type: "network"; readonly before?: Network; readonly after?: Network }
  | { readonly type: "service"; readonly before?: Service; readonly after?: Service }
  | { readonly type: "task"; readonly before?: Task; readonly after?: Task }
  | { readonly type: "revision"; readonly before?: Revision; readonly after?: Revision };

/** The inputs of a placement decision for one revision. */
export interface PlacementFacts {
  readonly demand: Demand;
  readonly unboundDemand: Demand;
  readonly strategy: PlacementStrategy;
  readonly nodes: readonly NodeLoad[];
  /** Nodes that are tried last because of recent failures or full CPUs. */
  readonly avoided: ReadonlySet<NodeId>;
}

export interface Decisions {
  readonly placements: readonly Placement[];
  readonly refusals: readonly Refusal[];
}

/** A placement that was decided and is not committed yet. */
interface PendingPlacement {
  readonly nodeId: NodeId;
  /** Includes its assigned generic resources. */
  readonly task: Task;
}

export class ClusterState {
  readonly avoided = new AvoidedNodes();
  readonly #index = new NodeIndex();
  readonly #encryptedNetworks = new Map<NetworkId, Network>();
  readonly #services = new Map<ServiceId, Service>();
  /** Usually one revision per service, more during an update. */
  readonly #revisions = new Map<ServiceId, RevisionState[]>();
  /** Revisions with waiting tasks for the next pass, in the order in which they were added. */
  readonly #ready = new Set<RevisionState>();
  /**
   * Revisions with tasks that no node accepts: not tried again until a change could unblock them.
   */
  readonly #blocked = new Set<RevisionState>();
  #strategy: PlacementStrategy = "spread";
  readonly #pendingPlacements = new Map<TaskId, PendingPlacement>();
  readonly #successions: Successions;
  readonly #view: ViewSource;

  /** @param tasks the state whose events are observed, in which successors find their predecessors */
  constructor(tasks: TaskLookup = { task: () => undefined }, view: ViewSource = () => undefined) {
    this.#view = view;
    this.#successions = new Successions({
      index: this.#index,
      tasks,
      demandOf: (task) => this.#revisionOf(task).demand,
      kindOf: (task) => this.#kindOf(this.#revisionOf(task)),
    });
  }

  observe(event: SchedulerEvent): void {
    switch (event.type) {
      case "cluster":
        this.avoided.settings = avoidanceSettings(event.after);
        this.#strategy = event.after?.spec.Orchestration?.PlacementStrategy ?? "spread";
        break;
      case "node":
        this.#observeNode(event.before, event.after);
        break;
      case "network":
        this.#observeNetwork(event.before, event.after);
        break;
      case "service":
        this.#observeService(event.before, event.after);
        break;
      case "task":
        this.#observeTask(event.before, event.after);
        break;
      case "revision":
        this.#observeRevision(event.before, event.after);
        break;
    }
  }

  /** Adds all tasks of the store at startup. */
  observeTasks(tasks: Iterable<Task>): void {
    for (const task of tasks) this.#addTask(task);
  }

  /** Whether the next pass has tasks to place. */
  get hasWork(): boolean {
    return this.#ready.size > 0;
  }

  /** The revisions that have waiting tasks. */
  get waiting(): readonly RevisionState[] {
    return [...this.#ready, ...this.#blocked];
  }

  /**
   * Decides on about `limit` waiting tasks. Placements reserve their resources immediately.
   * @param wallMs current wall clock, for comparison with task timestamps
   */
  decide(limit: number, wallMs: number): Decisions {
    return this.#successions.withSharedRoom(() => this.#decide(limit, wallMs));
  }

  #decide(limit: number, wallMs: number): Decisions {
    const placements: Placement[] = [];
    const refusals: Refusal[] = [];
    for (const revision of this.#ready) {
      const count = Math.min(limit - placements.length, revision.waitingCount);
      if (count === 0) break;
      const placed = this.#place(revision, count, wallMs);
      for (const placement of placed) placements.push(placement);
      if (revision.waitingCount === 0) {
        this.#ready.delete(revision);
      } else if (placed.length < count) {
        this.#ready.delete(revision);
        this.#blocked.add(revision);
        const service = this.#services.get(revision.serviceId);
        refusals.push(...refusalsOf(revision, this.#index, service, this.#view()));
      }
    }
    return { placements, refusals };
  }

  /**
   * Releases a placement that was not written because the task changed or the proposal was dropped.
   */
  abandon(taskId: TaskId, current: Task | undefined): void {
    const pending = this.#pendingPlacements.get(taskId);
    if (pending === undefined) return;
    this.#release(taskId, pending);
    if (current !== undefined && isWaiting(current)) this.#addWaiting(current);
    this.retryBlocked();
  }

  /**
   * Requirements of the revision's tasks, and the current node loads.
   * @param wallMs current wall clock, for comparison with task timestamps
   */
  placementFacts(
    serviceId: ServiceId,
    revision: number,
    wallMs: number,
  ): PlacementFacts | undefined {
    const state = this.#revisions.get(serviceId)?.find(({ number }) => number === revision);
    if (state === undefined) return undefined;
    const { boundDemand: demand, failures, unboundDemand } = state;
    return {
      demand,
      unboundDemand,
      strategy: this.#strategy,
      nodes: [...this.#index.all()],
      avoided: this.avoided.of(failures, this.#services.get(serviceId), wallMs),
    };
  }

  /** Retries all blocked tasks in the next pass. */
  retryBlocked(): void {
    for (const revision of this.#blocked) this.#ready.add(revision);
    this.#blocked.clear();
  }

  #place(revision: RevisionState, count: number, wallMs: number): readonly Placement[] {
    const { bound, waiting } = revision;
    let placements: readonly Placement[] = [];
    const place = (
      tasks: Map<TaskId, Task>,
      how: (limit: number) => readonly Placement[],
    ): void => {
      if (tasks.size === 0 || placements.length >= count) return;
      const placed = how(count - placements.length);
      this.#markPlaced(tasks, placed);
      placements = placements.concat(placed);
    };
    const inOldRoom = (tasks: Map<TaskId, Task>, demand: Demand, limit: number): Placement[] => {
      const group = { kind: this.#kindOf(revision), demand, tasks: [...tasks.values()] };
      return this.#successions.placeInOldRoom(group, limit);
    };
    place(bound, (limit) => this.#placeBound(revision, limit));
    place(bound, (limit) => inOldRoom(bound, revision.boundDemand, limit));
    place(waiting, (limit) => this.#placeOn("working", revision, limit, wallMs));
    place(waiting, (limit) => inOldRoom(waiting, revision.unboundDemand, limit));
    place(waiting, (limit) => this.#placeOn("faulty", revision, limit, wallMs));
    return placements;
  }

  #placeBound(revision: RevisionState, count: number): readonly Placement[] {
    const { boundDemand: demand, bound } = revision;
    const group = { kind: this.#kindOf(revision), demand, tasks: [...bound.values()] };
    return placeBoundTasks(this.#index, group, count);
  }

  #placeOn(nodes: TriedNodes, revision: RevisionState, count: number, wallMs: number): Placement[] {
    const { failures, serviceId, unboundDemand: demand, waiting } = revision;
    const avoided = this.avoided.of(failures, this.#services.get(serviceId), wallMs);
    const tasks = [...(count < waiting.size ? take(waiting.values(), count) : waiting.values())];
    const strategy = this.#strategy;
    const preferred = nodesOfStackVolumes(serviceId, this.#index, {
      services: this.#services,
      templateOf: ({ id, revision: current }) =>
        this.#revisions.get(id)?.find(({ number }) => number === current)?.revision.template ?? {},
    });
    const group = { kind: this.#kindOf(revision), demand, nodes, avoided, preferred, strategy };
    return this.#successions.placeInFreeRoom(group, tasks);
  }

  #markPlaced(waiting: Map<TaskId, Task>, placed: readonly Placement[]): void {
    for (const { taskId, nodeId, generics } of placed) {
      const task = waiting.get(taskId);
      assert(task !== undefined, `task ${taskId} was placed and does not wait`);
      const placedTask = generics === undefined ? task : { ...task, generics };
      this.#pendingPlacements.set(taskId, { nodeId, task: placedTask });
      waiting.delete(taskId);
    }
  }

  #observeNode(before: Node | undefined, after: Node | undefined): void {
    if (after !== undefined) this.#index.setNode(after);
    else if (before !== undefined) this.#index.removeNode(before.id);
    if (before === undefined || after === undefined || couldUnblock(before, after)) {
      this.retryBlocked();
    }
  }

  #observeService(before: Service | undefined, after: Service | undefined): void {
    if (after !== undefined) this.#services.set(after.id, after);
    else if (before !== undefined) this.#services.delete(before.id);
    // Labels declare members and shared directories, and change without a revision.
    if (before && before.frame.Labels !== after?.frame.Labels) this.retryBlocked();
  }

  #observeNetwork(before: Network | undefined, after: Network | undefined): void {
    if (before !== undefined) this.#encryptedNetworks.delete(before.id);
    if (after !== undefined && needsIpsec(after)) this.#encryptedNetworks.set(after.id, after);
    if (!before || !after || needsIpsec(before) === needsIpsec(after)) return;
    for (const state of [...this.#revisions.values()].flat()) state.forgetDemand();
    this.retryBlocked();
  }

  #observeTask(before: Task | undefined, after: Task | undefined): void {
    if (after !== undefined) this.#successions.observe(after);
    const id = (after ?? before)?.id;
    const pending = id === undefined ? undefined : this.#pendingPlacements.get(id);
    if (id !== undefined && pending !== undefined) {
      const isUncommitted =
        after !== undefined && !isPlaced(after) && !isTerminal(after.status.state);
      if (isUncommitted) return;
      if (
        after !== undefined &&
        after.nodeId === pending.nodeId &&
        hasSameLoad(after, pending.task)
      ) {
        this.#pendingPlacements.delete(id); // counted since it was decided
        return;
      }
      this.#release(id, pending);
      // Other tasks may have been refused because of its reservation.
      this.retryBlocked();
    }
    if (after?.environment !== undefined) this.#revisionOf(after).failures.observeAddressRun(after);
    if (before === undefined) {
      if (after !== undefined) this.#addTask(after);
      return;
    }
    // Most changes are reports of progress.
    if (after !== undefined && holdsResources(before) && hasSameLoad(after, before)) return;
    this.#countTask(before, -1);
    if (after !== undefined) this.#countTask(after, 1);
    if (after !== undefined && hasEnded(before, after)) {
      this.#revisionOf(after).failures.record(after);
    }
    if (after !== undefined && isWaiting(after)) this.#addWaiting(after);
    else this.#removeWaiting(before);
    if (freesCapacity(before, after)) this.retryBlocked();
  }

  /** A task that is first seen after its end still counts as a failure. */
  #addTask(task: Task): void {
    this.#successions.observe(task);
    this.#countTask(task, 1);
    if (isTerminal(task.status.state)) this.#revisionOf(task).failures.record(task);
    else if (isWaiting(task)) this.#addWaiting(task);
  }

  #observeRevision(before: Revision | undefined, after: Revision | undefined): void {
    if (after !== undefined) {
      const { serviceId } = after;
      const state = new RevisionState(after, this.#encryptedNetworks, this.#services, this.#view);
      const others = this.#revisions.get(serviceId);
      if (others === undefined) this.#revisions.set(serviceId, [state]);
      else others.push(state);
    } else if (before !== undefined) {
      const remaining = this.#revisions
        .get(before.serviceId)
        ?.filter((r) => r.number !== before.number);
      if (remaining === undefined || remaining.length === 0)
        this.#revisions.delete(before.serviceId);
      else this.#revisions.set(before.serviceId, remaining);
    }
  }

  #addWaiting(task: Task): void {
    const revision = this.#revisionOf(task);
    const waiting = task.nodeId === undefined ? revision.waiting : revision.bound;
    const isNew = !waiting.has(task.id);
    waiting.set(task.id, task);
    // A new task of a blocked revision is tried too, so that it gets the reason why it waits.
    if (!isNew || (this.#blocked.has(revision) && task.status.error !== undefined)) return;
    this.#blocked.delete(revision);
    this.#ready.add(revision);
  }

  #removeWaiting(task: Task): void {
    const revision = this.#revisionOf(task);
    if (!revision.removeWaiting(task.id) || revision.waitingCount > 0) return;
    this.#ready.delete(revision);
    this.#blocked.delete(revision);
  }

  #countTask(task: Task, change: 1 | -1): void {
    if (task.nodeId !== undefined && holdsResources(task)) this.#countOn(task.nodeId, task, change);
  }

  #countOn(nodeId: NodeId, task: Task, change: 1 | -1): void {
    const revision = this.#revisionOf(task);
    const { demand } = revision;
    const load = this.#index.changing(nodeId);
    if (load === undefined) return;
    if (change === 1) load.reserve(demand, task.generics);
    else load.release(demand, task.generics);
    if (shouldRun(task.desired)) this.#index.countTask(load, this.#kindOf(revision), change);
  }

  #kindOf(state: RevisionState): TaskKind {
    return (state.kind ??= this.#newKind(state));
  }

  #newKind({ serviceId, revision }: RevisionState): TaskKind {
    const revisions = this.#revisions.get(serviceId) ?? [];
    const known = revisions.map(({ kind }) => kind).filter((kind) => kind !== undefined);
    const sameKind = known.find((kind) => kind.includes(revision));
    if (sameKind !== undefined) return sameKind;
    for (const kind of known) kind.countSeparately(this.#index.holders(serviceId));
    return new TaskKind(revision, known.length === 0 ? "only" : "one-of-several");
  }

  /** Releases the resources of an uncommitted placement. */
  #release(taskId: TaskId, { nodeId, task }: PendingPlacement): void {
    this.#pendingPlacements.delete(taskId);
    this.#countOn(nodeId, task, -1);
  }

  #revisionOf({ serviceId, revision: number }: Task): RevisionState {
    const revision = this.#revisions.get(serviceId)?.find((r) => r.number === number);
    assert(revision !== undefined, `revision ${number} of ${serviceId} is gone and has tasks`);
    return revision;
  }
}

function* take<T>(items: Iterable<T>, count: number): Iterable<T> {
  let taken = 0;
  for (const item of items) {
    if (taken++ >= count) return;
    yield item;
  }
}
