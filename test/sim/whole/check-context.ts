/**
 * Shared state for the checks of the cluster simulation: the committed state, the actual state of
 * the hosts, how long each host has been reachable from the leader, and all tasks that have ever
 * existed.
 */
import { isDeepStrictEqual } from "node:util";

import type { StoreEvent } from "../../../manager/store/core/change.js";
import type { StoreView } from "../../../manager/store/core/view.js";
import { matchesNode, parseConstraints } from "../../../shared/model/constraint.js";
import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import { nodeAvailability } from "../../../shared/model/node.js";
import type { Revision } from "../../../shared/model/revision.js";
import type { Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import { QUICK_MS } from "../cluster/consensus.js";
import type { SimCluster } from "../cluster/sim-cluster.js";
import type { SimWorker } from "../cluster/sim-worker.js";

/** Interval of the checks that do not depend on events. */
export const TICK_MS = 100;

export interface Violation {
  readonly property: string;
  readonly detail: string;
}

/** A task's history, kept after the store has deleted it. */
export interface TaskHistory {
  /** The last stored state. */
  task: Task;
  /** Commit time of its creation. */
  readonly createdMs: number;
  /** When its desired state became a stopping one; undefined while it should run. */
  stopRequestedMs: number | undefined;
  /** Commit time of its end. */
  endedMs: number | undefined;
  deleted: boolean;
  /** When it was deleted from the store. */
  deletedMs: number | undefined;
}

export class CheckContext {
  readonly cluster: SimCluster;
  readonly tasks = new Map<TaskId, TaskHistory>();
  readonly violations: Violation[] = [];
  readonly #print: (line: string) => void;
  readonly #nodeChangedMs = new Map<NodeId, number>();
  readonly #soundSinceMs = new Map<NodeId, number>();
  #leaderSoundSinceMs: number | undefined;

  constructor(cluster: SimCluster, print: (line: string) => void) {
    this.cluster = cluster;
    this.#print = print;
  }

  get view(): StoreView {
    return this.cluster.view;
  }

  get nowMs(): number {
    return this.cluster.nowMs;
  }

  get workers(): readonly SimWorker[] {
    return this.cluster.workers;
  }

  reportViolation(property: string, detail: string): void {
    this.log(`VIOLATED: ${property}: ${detail}`);
    this.violations.push({ property, detail });
  }

  log(line: string): void {
    this.#print(`${(this.nowMs / 1_000).toFixed(3)}s ${line}`);
  }

  onEvent(event: StoreEvent): void {
    const { nowMs } = this;
    if (event.type === "node") {
      const node = event.after ?? event.before;
      if (node !== undefined) this.#nodeChangedMs.set(node.id, nowMs);
      return;
    }
    if (event.type !== "task") return;
    const task = event.after ?? event.before;
    if (task === undefined) return;
    let known = this.tasks.get(task.id);
    if (known === undefined) {
      const none = { stopRequestedMs: undefined, endedMs: undefined, deletedMs: undefined };
      this.tasks.set(task.id, (known = { task, createdMs: nowMs, deleted: false, ...none }));
    }
    known.task = task;
    known.deleted = event.after === undefined;
    if (known.deleted) known.deletedMs ??= nowMs;
    if (known.deleted || !shouldRun(task.desired)) known.stopRequestedMs ??= nowMs;
    if (known.deleted || isTerminal(task.status.state)) known.endedMs ??= nowMs;
  }

  /**
   * Whether the task matches the service's current template. If only the placement differs, its
   * node must satisfy the current constraints.
   */
  isCurrent(task: Task, service = this.view.service(task.serviceId)): boolean {
    if (service === undefined) return false;
    const [other, current] = [task.revision, service.revision].map((number) =>
      this.view.revision(service.id, number),
    );
    if (other?.hash === current?.hash) return true;
    if (!isDeepStrictEqual(withoutPlacement(other), withoutPlacement(current))) return false;
    const node = task.nodeId === undefined ? undefined : this.view.node(task.nodeId);
    const constraints = parseConstraints(current?.template.Placement?.Constraints ?? []);
    return node !== undefined && matchesNode(constraints, node);
  }

  tick(): void {
    const { cluster, nowMs } = this;
    const { leader, consensus } = cluster;
    const leads = leader?.process?.state === "awake" && consensus.isQuick && cluster.lagMs === 0;
    if (leads) this.#leaderSoundSinceMs ??= nowMs;
    else this.#leaderSoundSinceMs = undefined;
    for (const worker of cluster.workers) {
      if (leads && this.#isSound(worker)) {
        if (!this.#soundSinceMs.has(worker.nodeId)) this.#soundSinceMs.set(worker.nodeId, nowMs);
      } else this.#soundSinceMs.delete(worker.nodeId);
    }
  }

  /** How long the same manager has led without faults. */
  get leaderHealthyForMs(): number {
    if (this.#leaderSoundSinceMs === undefined) return 0;
    return this.nowMs - Math.max(this.#leaderSoundSinceMs, this.cluster.leaderSinceMs);
  }

  /** How long the host has been connected to the leader, with an engine that works. */
  healthyForMs(nodeId: NodeId): number {
    const sinceMs = this.#soundSinceMs.get(nodeId);
    return sinceMs === undefined ? 0 : Math.min(this.nowMs - sinceMs, this.leaderHealthyForMs);
  }

  /** Time since the node last changed in the store. */
  nodeUnchangedForMs(nodeId: NodeId): number {
    return this.nowMs - (this.#nodeChangedMs.get(nodeId) ?? Number.NEGATIVE_INFINITY);
  }

  /** Whether the node can be asked to stop tasks, according to the store. */
  isReachable(nodeId: NodeId | undefined): boolean {
    const node = nodeId === undefined ? undefined : this.view.node(nodeId);
    return node !== undefined && node.status.state !== "down";
  }

  worker(nodeId: NodeId | undefined): SimWorker | undefined {
    return this.cluster.workers.find((worker) => worker.nodeId === nodeId);
  }

  /** Whether the container's process is running. */
  runs(task: Task): boolean {
    return this.worker(task.nodeId)?.engine.actualState(task.id).kind === "running";
  }

  #isSound(worker: SimWorker): boolean {
    const { leader, network } = this.cluster;
    const { engine, disk, process, state } = worker;
    const node = this.view.node(worker.nodeId);
    return (
      process?.state === "awake" &&
      engine.availability === "there" &&
      engine.faults.lostAnswersPerMille === 0 &&
      disk.writeMs <= QUICK_MS &&
      leader !== undefined &&
      state.kind === "connected" &&
      state.address === leader.host &&
      network.isOpen(worker.name, leader.host) &&
      node?.status.state === "ready"
    );
  }

  /** Neither paused nor drained. */
  isActive(nodeId: NodeId): boolean {
    const node = this.view.node(nodeId);
    return node?.status.state === "ready" && nodeAvailability(node) === "active";
  }
}

/** A check: it is called for each committed command and periodically. */
export interface Check {
  /** Called after the command was applied to the store. */
  committed?(events: readonly StoreEvent[]): void;
  tick?(): void;
  /** What must be gone soon after the last fault. */
  deviations?(): readonly string[];
}

export function slotName({ serviceId, slot, nodeId }: Task): string {
  return slot === 0 ? `${serviceId}@${nodeId ?? "?"}` : `${serviceId}.${slot}`;
}

/** The newest task of each slot. */
export function newestBySlot(context: CheckContext, tasks: readonly Task[]): Map<string, Task> {
  const madeMs = ({ id }: Task): number => context.tasks.get(id)?.createdMs ?? 0;
  const newest = new Map<string, Task>();
  for (const task of tasks) {
    const other = newest.get(slotName(task));
    if (other === undefined || madeMs(task) > madeMs(other)) newest.set(slotName(task), task);
  }
  return newest;
}

/** The revision without its placement. */
function withoutPlacement(revision: Revision | undefined): unknown {
  if (revision === undefined) return undefined;
  const { template, hostPorts = [], mesh, routePorts } = revision;
  const { Placement: _, ...rest } = template;
  return { template: rest, hostPorts, mesh, routePorts };
}
