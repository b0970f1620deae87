/**
 * What the nodes report of a service under a given demand. The demand is counted in tasks: the number that it
 * keeps at their target. A task can work at twice its target, and the rest of the demand piles up.
 */
import { tasksWithCpuTarget } from "../../../manager/features/autoscaling/core/measurement.js";
import { servingTasks } from "../../../manager/features/autoscaling/core/serving-tasks.js";
import type { LoadSource } from "../../../manager/features/autoscaling/load-reader.js";
import type { StoreAccess } from "../../../manager/store/store-access.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type {
  LoadCommandResult,
  NodeLoadReport,
} from "../../../shared/features/autoscaling/node-load.js";
import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import type { Task } from "../../../shared/model/task.js";
import type { Clock } from "../../../shared/ports/clock.js";

export const SERVICE = "web";
export const TARGETS = { cpu: 50, requests: 4, cmd: 10 };
const HOST_CPUS = 4;
const CAPACITY = 2;
/** Clients give up, so the backlog does not grow beyond the demand of this time. */
const BACKLOG_S_MAX = 30;

export class SimulatedLoad implements LoadSource {
  demand: () => number = () => 0;
  /** For this time after it is ready, a task uses a whole core without any load. */
  startUpMs = 0;
  /** Whether demand that the tasks cannot meet waits for them. */
  hasBacklog = false;
  commandFailure: (task: Task) => string | undefined = () => undefined;
  answerDelayMs = 0;
  readonly silentHosts = new Set<string>();
  readonly fullHosts = new Set<string>();
  readonly #store: StoreAccess;
  readonly #clock: Clock;
  readonly #taskCpuMs = new Map<TaskId, number>();
  readonly #idleMs = new Map<NodeId, number>();
  #tasks: readonly Task[] = [];
  #untilMs = 0;
  #waiting = 0;
  #backlog = 0;

  constructor(store: StoreAccess, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  async readNode(nodeId: NodeId, signal: AbortSignal): Promise<NodeLoadReport | { error: string }> {
    if (this.silentHosts.has(nodeId)) return { error: "no answer within 3s" };
    this.#catchUp();
    const view = this.#store.committed;
    const routers = view.nodes().filter(({ status }) => status.state === "ready");
    const perRouter = (TARGETS.requests * this.#waiting) / this.#tasks.length / routers.length;
    const cpuTimes = tasksWithCpuTarget(view, nodeId).map(
      (id) => [id, this.#taskCpuMs.get(id) ?? 0] as const,
    );
    const report = {
      Host: { AtMs: this.#untilMs, IdleMs: this.#idleMs.get(nodeId) ?? 0, Cpus: HOST_CPUS },
      CpuMs: Object.fromEntries(cpuTimes),
      Requests: Object.fromEntries(this.#tasks.map(({ id }) => [id, perRouter])),
    };
    if (this.answerDelayMs > 0) await this.#clock.sleep(this.answerDelayMs, signal);
    return report;
  }

  runCommand(task: Task): Promise<LoadCommandResult> {
    this.#catchUp();
    const isSilent = this.silentHosts.has(task.nodeId ?? "");
    const Failure = isSilent ? "the command could not run" : this.commandFailure(task);
    return Promise.resolve(
      Failure === undefined ? { Value: TARGETS.cmd * this.#waiting } : { Failure },
    );
  }

  /** The demand is taken as constant since the last report. */
  #catchUp(): void {
    const elapsedMs = this.#clock.nowMs() - this.#untilMs;
    if (elapsedMs === 0) return;
    this.#untilMs += elapsedMs;
    const view = this.#store.committed;
    this.#tasks = servingTasks(view, view.serviceByName(SERVICE)!);
    const demand = this.demand();
    const unmet = ((demand - CAPACITY * this.#tasks.length) * elapsedMs) / SECOND_MS;
    const backlog = Math.min(BACKLOG_S_MAX * demand, Math.max(0, this.#backlog + unmet));
    this.#backlog = this.hasBacklog ? backlog : 0;
    this.#waiting = demand + this.#backlog;

    const cores = Math.min(CAPACITY, this.#waiting / this.#tasks.length) * (TARGETS.cpu / 100);
    for (const { id, updatedAtMs } of this.#tasks) {
      const isStarting = this.#clock.wallMs() - updatedAtMs < this.startUpMs;
      this.#taskCpuMs.set(
        id,
        (this.#taskCpuMs.get(id) ?? 0) + (isStarting ? 1 : cores) * elapsedMs,
      );
    }
    for (const { id } of view.nodes()) {
      const idleCpus = this.fullHosts.has(id) ? 0 : HOST_CPUS - 1;
      this.#idleMs.set(id, (this.#idleMs.get(id) ?? 0) + idleCpus * elapsedMs);
    }
  }
}
