/**
 * Gives every host a router, which has a request under way to each routed task that is to stop. Without
 * faults, the stop signal waits for that request. `ContainerCheck` finds a wait that does not end.
 */
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { NS_PER_MS } from "../../../shared/core/time.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { Endpoint } from "../../../shared/model/node-networks.js";
import { isRouted } from "../../../shared/model/route.js";
import { shouldRun } from "../../../shared/model/task-state.js";
import { seededRandom } from "../../../shared/ports/random.js";
import type { SimWorker } from "../cluster/sim-worker.js";
import type { Check, CheckContext } from "./check-context.js";
import { isServing } from "./network-state-check.js";

/** Longer than the wait for a task without routes, and shorter than that for the last task of a service. */
const REQUEST_MS = 1_800;
/** One of this many requests never ends. */
const STREAMS = 4;

interface Request {
  readonly sinceMs: number;
  readonly lastsMs: number;
  readonly graceMs: number;
}

export class DrainCheck implements Check {
  readonly #context: CheckContext;
  readonly #requests = new Map<TaskId, Request>();

  constructor(context: CheckContext) {
    this.#context = context;
    for (const worker of context.workers) {
      worker.router = { busyAddresses: async () => this.#busyAddresses(worker) };
      worker.engine.onStopSignal = (taskId) => this.#checkStop(worker, taskId);
    }
  }

  committed(events: readonly StoreEvent[]): void {
    const { nowMs, view } = this.#context;
    for (const event of events) {
      if (event.type !== "task" || event.after === undefined || !isServing(event.before)) continue;
      const { desired, id, nodeId, revision, serviceId } = event.after;
      if (shouldRun(desired) || !isRouted(view.service(serviceId)?.frame)) continue;
      // A task may be stopped before a router has learned that it is ready.
      const known = routedEndpoints(this.#context.worker(nodeId));
      if (!known.some(({ state, taskId }) => taskId === id && state === "serving")) continue;
      const { StopGracePeriod = 0 } =
        view.revision(serviceId, revision)?.template.ContainerSpec ?? {};
      const lastsMs = seededRandom(id).below(STREAMS) === 0 ? Infinity : REQUEST_MS;
      this.#requests.set(id, { sinceMs: nowMs, lastsMs, graceMs: StopGracePeriod / NS_PER_MS });
    }
  }

  #busyAddresses(worker: SimWorker): string[] {
    return routedEndpoints(worker).flatMap(({ addresses, taskId }) => {
      const { lastsMs = 0, sinceMs = 0 } = this.#requests.get(taskId) ?? {};
      return this.#context.nowMs < sinceMs + lastsMs ? addresses : [];
    });
  }

  #checkStop(worker: SimWorker, taskId: TaskId): void {
    const request = this.#requests.get(taskId);
    const container = worker.engine.actualState(taskId);
    if (request === undefined || container.kind !== "running" || container.health === "unhealthy")
      return;
    const waitedMs = this.#context.nowMs - request.sinceMs;
    if (waitedMs >= Math.min(REQUEST_MS, request.graceMs)) return;
    if (this.#context.healthyForMs(worker.nodeId) <= waitedMs) return;
    if (!routedEndpoints(worker).some((endpoint) => endpoint.taskId === taskId)) return;
    const detail = `${taskId} on ${worker.name} gets it after ${waitedMs} ms`;
    this.#context.reportViolation("requests finish before the stop signal", detail);
  }
}

function routedEndpoints(worker: SimWorker | undefined): Endpoint[] {
  return (worker?.networks?.networks ?? []).flatMap(({ endpoints }) =>
    endpoints.filter(({ routed }) => routed),
  );
}
