/**
 * Checks the network state of nodes: a node receives only the networks of its tasks and their
 * endpoints; and, without faults, names and VIPs resolve to exactly the serving tasks within a
 * second of the last change.
 */
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { isCanary } from "../../../shared/model/canary.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { hasNetworkFault } from "../../../shared/model/node.js";
import type { OverlayNetwork } from "../../../shared/model/node-networks.js";
import { isRouted } from "../../../shared/model/route.js";
import { isRouter } from "../../../shared/model/router.js";
import type { Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import { dnsState } from "../../../worker/network/dns/core/dns-state.js";
import type { SimWorker } from "../cluster/sim-worker.js";
import type { Check, CheckContext } from "./check-context.js";

/** Interval of the check. */
const INTERVAL_MS = 300;
const CONVERGED_WITHIN_MS = 1_000;
/** Time from the deletion of its last task there until the node has left the network. */
const LEFT_WITHIN_MS = 10_000;

export class NetworkStateCheck implements Check {
  readonly #context: CheckContext;
  /** When the task last started or stopped serving. */
  readonly #changedMs = new Map<TaskId, number>();
  readonly #wasUnready = new Set<TaskId>();
  /** The tasks whose successors serve, and those on nodes with a network fault whose connections another task can take. */
  #avoided: ReadonlySet<TaskId> = new Set();
  #nextMs = 0;
  /** A router is on the networks of routed services. Both sets include former ones. */
  readonly #routers = new Set<string>();
  readonly #routedNetworks = new Set<string>();

  constructor(context: CheckContext) {
    this.#context = context;
  }

  committed(events: readonly StoreEvent[]): void {
    const { nowMs, view } = this.#context;
    for (const event of events) {
      if (event.type === "service" && event.after !== undefined) {
        const { frame, id } = event.after;
        if (isRouter(frame)) this.#routers.add(id);
        for (const { template } of isRouted(frame) ? view.revisions(id) : [])
          this.#routedNetworks.add(template.Networks?.[0]?.Target ?? "");
      }
      if (event.type === "task") {
        const { before, after } = event;
        const id = (after ?? before)?.id;
        if (after?.status.notReady) this.#wasUnready.add(after.id);
        if (id === undefined || isServing(before) === isServing(after)) continue;
        this.#changedMs.set(id, nowMs);
      }
      // A change of a node's state also changes which of its tasks serve.
      if (event.type === "node" && event.before?.status.state !== event.after?.status.state) {
        const id = (event.after ?? event.before)?.id;
        if (id === undefined) continue;
        for (const task of view.tasksOfNode(id)) this.#changedMs.set(task.id, nowMs);
      }
    }
    this.#updateAvoided();
  }

  #updateAvoided(): void {
    const { nowMs, view } = this.#context;
    const affected = view
      .nodes()
      .filter(hasNetworkFault)
      .flatMap(({ id }) => view.tasksOfNode(id));
    const avoided = new Set(
      affected.filter((task) => this.#hasSubstitute(task)).map(({ id }) => id),
    );
    const serving = view.tasks().filter((task) => this.#serves(task) && !avoided.has(task.id));
    for (const task of serving)
      if (serving.some((other) => isSuccessor(other, task))) avoided.add(task.id);
    for (const id of [...avoided, ...this.#avoided])
      if (avoided.has(id) !== this.#avoided.has(id)) this.#changedMs.set(id, nowMs);
    this.#avoided = avoided;
  }

  #hasSubstitute(task: Task): boolean {
    const { view } = this.#context;
    const service = view.service(task.serviceId);
    if (service === undefined) return false;
    return view
      .tasksOfService(service.id)
      .filter((other) => other.addresses !== undefined && this.#serves(other))
      .filter((other) => isCanary(service, other) === isCanary(service, task))
      .some(({ nodeId }) => !hasNetworkFault(nodeId && view.node(nodeId)));
  }

  tick(): void {
    if (this.#context.nowMs < this.#nextMs) return;
    this.#nextMs = this.#context.nowMs + INTERVAL_MS;
    for (const worker of this.#context.workers) {
      const forMs = this.#context.healthyForMs(worker.nodeId);
      if (forMs <= CONVERGED_WITHIN_MS) continue;
      for (const network of worker.networks?.networks ?? []) {
        this.#checkScope(worker, network, forMs);
        this.#checkBackends(worker, network);
      }
      this.#checkNames(worker);
    }
  }

  #checkScope({ nodeId, name }: SimWorker, network: OverlayNetwork, forMs: number): void {
    const { view, nowMs } = this.#context;
    for (const { taskId } of network.endpoints) {
      const task = this.#context.tasks.get(taskId)?.task;
      if (task !== undefined && isOn(task, network)) continue;
      const detail = `${name} receives ${taskId} on ${network.name}`;
      this.#context.reportViolation("a worker receives only endpoints of the network", detail);
    }
    if (network.kind === "ingress" || forMs <= LEFT_WITHIN_MS) return;
    const isOnIt = [...this.#context.tasks.values()].some(({ task, deletedMs = nowMs }) => {
      const routesTo =
        this.#routers.has(task.serviceId) && this.#routedNetworks.has(network.networkId);
      if (task.nodeId !== nodeId || !(isOn(task, network) || routesTo)) return false;
      return nowMs - deletedMs <= LEFT_WITHIN_MS;
    });
    if (isOnIt || view.node(nodeId) === undefined) return;
    const detail = `${name} receives ${network.name}, and has no task on it`;
    this.#context.reportViolation("a worker receives only its own networks", detail);
  }

  /** Load balancing must include exactly the serving tasks. */
  #checkBackends({ name }: SimWorker, network: OverlayNetwork): void {
    const { view } = this.#context;
    if (network.kind === "ingress") return;
    for (const { serviceId, backends, primaryOf } of network.services) {
      const tasks = view.tasksOfService(serviceId);
      const living = tasks.filter(({ status }) => !isTerminal(status.state));
      const held = new Set(living.flatMap((task) => addressesOn(network, task)));
      for (const task of tasks) {
        if (!this.#isSettled(task)) continue;
        const own = addressesOn(network, task);
        // The address of a task that has ended may belong to another one.
        const isReused = !living.includes(task) && own.some((address) => held.has(address));
        if (own.length === 0 || isReused) continue;
        const isNamed = own.some((address) => (primaryOf?.members ?? backends).includes(address));
        if (isNamed === (this.#serves(task) && !this.#avoided.has(task.id))) continue;
        const detail = `on ${name}, ${task.id} (${task.desired}/${task.status.state}) is ${isNamed ? "" : "not "}behind its service on ${network.name}`;
        this.#context.reportViolation("names resolve to running tasks", detail);
      }
    }
  }

  /** Checks the names as the node's DNS server resolves them. */
  #checkNames({ name, networks }: SimWorker): void {
    if (networks === undefined) return;
    const { view } = this.#context;
    const tasks = new Map<string, Task>();
    for (const task of view.tasks()) {
      if (isTerminal(task.status.state)) continue;
      for (const { networkId, addresses } of task.addresses ?? [])
        for (const address of addresses) tasks.set(`${networkId} ${address}`, task);
    }
    const state = dnsState(networks, new Map());
    for (const { networkId, names } of state.networks) {
      for (const [dnsName, addresses] of names) {
        for (const address of addresses) {
          const task = tasks.get(`${networkId} ${address}`);
          if (task === undefined || !this.#isSettled(task) || this.#serves(task)) continue;
          // A task that is not ready keeps its own names, which have its id.
          if (this.#wasUnready.has(task.id) && dnsName.includes(task.id.slice(0, 12))) continue;
          const detail = `on ${name}, ${dnsName} is ${address}, and ${task.id} is ${task.status.state}`;
          this.#context.reportViolation("no name resolves to a stopped task", detail);
        }
      }
    }
  }

  #serves(task: Task): boolean {
    return isServing(task) && this.#context.isReachable(task.nodeId);
  }

  #isSettled({ id }: Task): boolean {
    const sinceMs = this.#changedMs.get(id);
    return sinceMs !== undefined && this.#context.nowMs - sinceMs > CONVERGED_WITHIN_MS;
  }
}

function isSuccessor(next: Task, task: Task): boolean {
  const isSameSlot = next.slot === task.slot && (task.slot !== 0 || next.nodeId === task.nodeId);
  return next.serviceId === task.serviceId && isSameSlot && next.revision > task.revision;
}

function isOn({ addresses = [] }: Task, { networkId }: OverlayNetwork): boolean {
  return addresses.some((each) => each.networkId === networkId);
}

function addressesOn({ networkId }: OverlayNetwork, { addresses = [] }: Task): readonly string[] {
  return addresses.find((each) => each.networkId === networkId)?.addresses ?? [];
}

/** The task is running, healthy, ready, and not stopping. */
export function isServing(task: Task | undefined): boolean {
  if (task?.status.state !== "running" || task.status.container?.isUnhealthy === true) return false;
  return shouldRun(task.desired) && task.status.error === undefined;
}
