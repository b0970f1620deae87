/** CPU and memory of the last hour: of the cluster, of each node and of each service. */
import { HOUR_MS } from "../../../../shared/core/time.js";
import type {
  NodeReport,
  TaskUsage,
  UsagePoint,
} from "../../../../shared/docker-api/cluster-usage.js";
import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import type { StoreView } from "../../../store/core/view.js";

const KEPT_MS = HOUR_MS;
/** This stands in place of the id of a node or a service. */
export const WHOLE_CLUSTER = "";

export class UsageHistory {
  readonly #points = new Map<string, UsagePoint[]>();
  #previous: ReadonlyMap<NodeId, NodeReport> = new Map();

  /** Oldest first. */
  of(id: string): readonly UsagePoint[] {
    return this.#points.get(id) ?? [];
  }

  /** A node counts from its second report on: CPU use is the difference between two. */
  add(view: Pick<StoreView, "task">, reports: ReadonlyMap<NodeId, NodeReport>, atMs: number): void {
    const sums = new Map<string, UsagePoint>();
    for (const [nodeId, { Host, Tasks }] of reports) {
      const before = this.#previous.get(nodeId);
      if (before === undefined || Host.AtMs <= before.Host.AtMs) continue;
      const count = (id: string, now: TaskUsage, earlier: TaskUsage = now): void => {
        const { Cpus = 0, MemoryBytes = 0 } = sums.get(id) ?? {};
        const cpus = Math.max(0, now.CpuMs - earlier.CpuMs) / (Host.AtMs - before.Host.AtMs);
        sums.set(id, { AtMs: atMs, Cpus: Cpus + cpus, MemoryBytes: MemoryBytes + now.MemoryBytes });
      };
      for (const id of [WHOLE_CLUSTER, nodeId]) count(id, Host, before.Host);
      for (const [taskId, usage] of Object.entries(Tasks)) {
        const task = view.task(taskId as TaskId);
        if (task !== undefined) count(task.serviceId, usage, before.Tasks[taskId]);
      }
    }
    this.#previous = reports;
    for (const [id, point] of sums) this.#points.set(id, [...this.of(id), point]);
    this.#dropBefore(atMs - KEPT_MS);
  }

  #dropBefore(oldestMs: number): void {
    for (const [id, points] of this.#points) {
      const first = points.findIndex(({ AtMs }) => AtMs >= oldestMs);
      if (first === -1) this.#points.delete(id);
      else points.splice(0, first);
    }
  }
}
