/**
 * Invariants of tasks: none is stopped or replaced without a reason, states only go forward, and no
 * new task is placed on a node that is not ready. Without faults, the engines run exactly the tasks
 * in the store.
 */
import type { StoreView } from "../../../manager/store/core/view.js";
import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import { isPlaced, type Task } from "../../../shared/model/task.js";
import { isTerminal, observedRank, shouldRun } from "../../../shared/model/task-state.js";
import { localVolumes } from "../../../shared/model/volumes/local-volumes.js";
import type { EngineOperation } from "../simulated-engine.js";
import type { ReportViolation } from "./checks.js";
import type { SimCluster } from "./sim-cluster.js";
import type { SimWorker } from "./sim-worker.js";

/** Time from the scheduler's decision to its commit. */
const PLACING_MS = 50;

export class TaskChecks {
  readonly #cluster: SimCluster;
  readonly #note: ReportViolation;
  readonly #nodeChangedMs = new Map<NodeId, number>();

  constructor(cluster: SimCluster, note: ReportViolation) {
    this.#cluster = cluster;
    this.#note = note;
    for (const worker of cluster.workers) {
      worker.engine.onOperation = (act) => this.#engineActed(worker, act);
    }
  }

  nodeChanged(nodeId: NodeId): void {
    this.#nodeChangedMs.set(nodeId, this.#cluster.nowMs);
  }

  changed(before: Task, after: Task): void {
    if (observedRank(after.status.state) < observedRank(before.status.state)) {
      this.#note(`task ${after.id} went from ${before.status.state} to ${after.status.state}`);
    }
    if (!isPlaced(before) && isPlaced(after)) this.#checkVolumes(after);
    if (before.nodeId === undefined && after.nodeId !== undefined) {
      this.#placed(after, after.nodeId);
    }
    if (shouldRun(before.desired) && !shouldRun(after.desired)) this.#stopped(before);
  }

  checkConverged(): void {
    const { view, workers } = this.#cluster;
    const running = [...view.tasksInState("running")].filter(({ desired }) => shouldRun(desired));
    const wanted = view.services().reduce((sum, { frame }) => {
      return sum + (frame.Mode?.Replicated?.Replicas ?? 0);
    }, 0);
    if (running.length !== wanted) this.#note(`${running.length} tasks run of ${wanted}`);
    for (const worker of workers) {
      const there = worker.engine
        .present()
        .filter((id) => worker.engine.actualState(id).kind === "running");
      const right = running.filter(({ nodeId }) => nodeId === worker.nodeId).map(({ id }) => id);
      const [extra, missing] = [difference(there, right), difference(right, there)];
      if (extra.length > 0) this.#note(`${worker.name} still runs ${extra.join()}`);
      if (missing.length > 0) this.#note(`${worker.name} does not run ${missing.join()}`);
    }
  }

  #stopped(task: Task): void {
    if (isTerminal(task.status.state) || task.nodeId === undefined) return;
    const { view } = this.#cluster;
    if (view.node(task.nodeId)?.status.state !== "down")
      this.#note(`task ${task.id} is replaced, and its node ${task.nodeId} is not down`);
    else if (task.ranAtMs !== undefined && hasVolumes(view, task))
      this.#note(`task ${task.id} is replaced, and only its node ${task.nodeId} has its volumes`);
  }

  /** A placement may still be committed shortly after the node's state has changed. */
  #placed(task: Task, nodeId: NodeId): void {
    const state = this.#cluster.view.node(nodeId)?.status.state ?? "gone";
    const sinceMs = this.#cluster.nowMs - (this.#nodeChangedMs.get(nodeId) ?? 0);
    if (state === "ready" || sinceMs < PLACING_MS + this.#cluster.commitMs) return;
    this.#note(`task ${task.id} is placed on ${nodeId}, which is ${state}`);
  }

  /** A slot returns to the node where it has run. */
  #checkVolumes(task: Task): void {
    const { view } = this.#cluster;
    if (!hasVolumes(view, task)) return;
    const others = view.tasksOfSlot(task.serviceId, task.slot);
    const left = others.find(({ nodeId, ranAtMs }) => {
      return ranAtMs !== undefined && nodeId !== task.nodeId;
    });
    if (left !== undefined)
      this.#note(`slot ${task.slot} leaves its volumes on ${left.nodeId ?? ""} behind`);
  }

  /** Two containers of a slot would write to the same volumes. */
  #checkExclusive({ engine, name }: SimWorker, task: Task): void {
    const { view } = this.#cluster;
    if (!hasVolumes(view, task)) return;
    const isOther = (id: TaskId): boolean =>
      id !== task.id &&
      view.task(id)?.slot === task.slot &&
      engine.actualState(id).kind === "running";
    if (engine.present().some(isOther)) this.#note(`${name} runs slot ${task.slot} twice`);
  }

  #engineActed(worker: SimWorker, { kind, taskId }: EngineOperation): void {
    const task = this.#cluster.view.task(taskId);
    if (kind === "start" && task !== undefined) this.#checkExclusive(worker, task);
    if (kind === "prepare" || kind === "start" || task === undefined) return;
    if (!shouldRun(task.desired) || isTerminal(task.status.state)) return;
    this.#note(`${worker.name}: ${kind} of task ${taskId}, which should run`);
  }
}

function hasVolumes(view: StoreView, { serviceId, revision }: Task): boolean {
  return localVolumes(view.revision(serviceId, revision)?.template ?? {}).length > 0;
}

function difference<T>(a: readonly T[], b: readonly T[]): T[] {
  return a.filter((each) => !b.includes(each));
}
