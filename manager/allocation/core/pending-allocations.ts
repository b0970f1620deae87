/**
 * The work queue of the allocator and the addresses in use, both derived from the store's events.
 * Failed allocations are kept separately and retried periodically.
 */
import type { Steps } from "../../../shared/core/steps.js";
import { type Attachment, isAllocated } from "../../../shared/model/attachment.js";
import { stableRevision } from "../../../shared/model/canary.js";
import type { NodeId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import { isIngress } from "../../../shared/model/network.js";
import { isRouted } from "../../../shared/model/route.js";
import { isRouter } from "../../../shared/model/router.js";
import type { Service } from "../../../shared/model/service.js";
import type { Task } from "../../../shared/model/task.js";
import { shouldRun } from "../../../shared/model/task-state.js";
import type { StoreEvent } from "../../store/core/change.js";
import { NO_SLOT } from "../../store/core/slot-index.js";
import type { StoreView } from "../../store/core/view.js";
import { AllocatedResources } from "./allocated-resources.js";
import type { RecentlyReleased } from "./recently-released.js";
import { mayChangeStandbys } from "./standby-networks.js";

/**
 * Services are processed before tasks, which depend on them; nodes before tasks, which could
 * otherwise use up the addresses the nodes need.
 */
export type AllocationKey =
  | { readonly kind: "service"; readonly id: ServiceId }
  | { readonly kind: "node"; readonly id: NodeId }
  | { readonly kind: "task"; readonly id: TaskId }
  | { readonly kind: "attachment"; readonly id: TaskId };

interface KnownReleases {
  /** The state before a command that failed. */
  readonly former?: PendingAllocations | undefined;
  /** Releases tracked by this manager before it became leader. */
  readonly recentlyReleased?: RecentlyReleased;
}

export class PendingAllocations {
  readonly resources = new AllocatedResources();
  readonly #pending = new Keys();
  readonly #blocked = new Keys();
  readonly #nodes = new Set<NodeId>();
  /** The nodes of the router's tasks, which serve the networks of all routed services. */
  readonly #routers = new Map<TaskId, NodeId>();
  #router: ServiceId | undefined;
  /** The nodes that send or receive rounds. A node reports when it begins to, and is then enqueued. */
  readonly #replicating = new Set<NodeId>();

  /**
   * Builds the state from the store. The result reflects the view at the first step, so the caller
   * must pass all later events to `observe`.
   * @param known releases that the store does not contain
   */
  static *load(
    view: StoreView,
    nowMs: number,
    { former, recentlyReleased }: KnownReleases = {},
  ): Steps<PendingAllocations> {
    const loaded = new PendingAllocations();
    const { resources } = loaded;
    const tasks = view.unorderedTasks();
    // The newest last: round-robin allocation continues after it, so that recently released
    // addresses come last.
    const holders = tasks.filter(({ addresses }) => addresses !== undefined);
    holders.sort((a, b) => a.version - b.version || (a.id < b.id ? -1 : 1));
    const events: StoreEvent[] = [
      ...view.networks().map((after) => ({ type: "network", after }) as const),
      ...view.services().map((after) => ({ type: "service", after }) as const),
      ...view.nodes().map((after) => ({ type: "node", after }) as const),
      ...holders.map((after) => ({ type: "task", after }) as const),
      ...view.attachments().map((after) => ({ type: "attachment", after }) as const),
      ...view.tasksInState("new").map((after) => ({ type: "task", after }) as const),
    ];
    for (const event of events) {
      resources.observe(event, nowMs);
      loaded.#enqueue(event);
      yield;
    }
    for (const task of loaded.#router ? view.tasksOfService(loaded.#router) : [])
      loaded.#trackRouter(task, task);
    if (recentlyReleased !== undefined) resources.continueCooldowns(recentlyReleased, nowMs);
    for (const task of holders) {
      resources.startTaskCooldown(task, nowMs);
      yield;
    }
    if (former !== undefined) resources.startCooldownOfAll(former.resources, nowMs);
    return loaded;
  }

  get hasWork(): boolean {
    return this.#pending.size > 0;
  }

  get hasBlocked(): boolean {
    return this.#blocked.size > 0;
  }

  /** @param events the events of complete commands */
  observe(events: readonly StoreEvent[], nowMs: number): void {
    // Networks are added first and removed last: addresses can only be tracked while their network
    // exists.
    const ordered = [
      ...events.filter(({ type, after }) => type === "network" && after !== undefined),
      ...events.filter(({ type }) => type !== "network"),
      ...events.filter(({ type, after }) => type === "network" && after === undefined),
    ];
    for (const event of ordered) {
      this.resources.observe(event, nowMs);
      this.#enqueue(event);
    }
  }

  /** Removes and returns up to `limit` pending allocations. */
  take(limit: number): readonly AllocationKey[] {
    return this.#pending.take(limit);
  }

  /** Marks an allocation as blocked, to be retried later. */
  markBlocked(key: AllocationKey): void {
    this.#blocked.add(key);
  }

  retryBlocked(): void {
    for (const key of this.#blocked.take(Number.MAX_SAFE_INTEGER)) this.#pending.add(key);
  }

  #enqueue(event: StoreEvent): void {
    if (this.#replicating.size > 0 && mayChangeStandbys(event))
      for (const id of this.#replicating) this.#pending.add({ kind: "node", id });
    switch (event.type) {
      case "network": {
        this.retryBlocked();
        const { before, after } = event;
        if (after === undefined || !(isIngress(after) || before !== undefined)) return;
        this.#enqueueNodes();
        return;
      }
      case "service": {
        const { before, after } = event;
        if (routedRevision(before) !== routedRevision(after))
          for (const id of this.#routers.values()) this.#pending.add({ kind: "node", id });
        if (after === undefined) return;
        if (isRouter(after.frame)) this.#router = after.id;
        const same =
          before?.frame === after.frame &&
          before.revision === after.revision &&
          stableRevision(before) === stableRevision(after);
        if (!same) this.#pending.add({ kind: "service", id: after.id });
        return;
      }
      case "node": {
        const { before, after } = event;
        if (before !== undefined) this.#replicating.delete(before.id);
        if (after === undefined) {
          if (before !== undefined) this.#nodes.delete(before.id);
          return;
        }
        this.#nodes.add(after.id);
        if (after.description?.Replications !== undefined) this.#replicating.add(after.id);
        if (before?.description === after.description && before !== undefined) return;
        this.#pending.add({ kind: "node", id: after.id });
        return;
      }
      case "task":
        this.#enqueueForTask(event.before, event.after);
        return;
      case "attachment":
        this.#enqueueForAttachment(event.before, event.after);
        return;
      case "cluster":
      case "revision":
      case "secret":
      case "config":
      case "registryCredential":
      case "image":
      case "record":
      case "backup":
        return;
    }
  }

  #enqueueNodes(): void {
    for (const id of this.#nodes) this.#pending.add({ kind: "node", id });
  }

  #enqueueForAttachment(before: Attachment | undefined, after: Attachment | undefined): void {
    if (after !== undefined && !isAllocated(after) && after.error === undefined)
      this.#pending.add({ kind: "attachment", id: after.id });
    const node = (after ?? before)?.nodeId;
    if (node !== undefined && before?.addresses !== after?.addresses)
      this.#pending.add({ kind: "node", id: node });
  }

  #trackRouter({ id, serviceId }: Task, after: Task | undefined): void {
    if (after === undefined) this.#routers.delete(id);
    else if (serviceId === this.#router && after.nodeId !== undefined)
      this.#routers.set(id, after.nodeId);
  }

  #enqueueForTask(before: Task | undefined, after: Task | undefined): void {
    const isNew = before === undefined && after?.status.state === "new";
    if (isNew && shouldRun(after.desired)) this.#pending.add({ kind: "task", id: after.id });
    const task = after ?? before;
    if (task?.nodeId === undefined) return;
    this.#trackRouter(task, after);
    // It may be a router, whose node serves the networks of routed services.
    if (task.slot === NO_SLOT && (before === undefined || after === undefined))
      this.#pending.add({ kind: "node", id: task.nodeId });
    if (task.addresses === undefined) return;
    // Its node may start or stop serving the networks of this task. (A task of a global service has
    // its node before it has addresses.)
    const hadAddresses = before?.addresses !== undefined;
    if (before?.nodeId === after?.nodeId && hadAddresses === (after?.addresses !== undefined))
      return;
    this.#pending.add({ kind: "node", id: task.nodeId });
  }
}

function routedRevision(service: Service | undefined): number | undefined {
  return isRouted(service?.frame) ? service?.revision : undefined;
}

class Keys {
  readonly #services = new Set<ServiceId>();
  readonly #nodes = new Set<NodeId>();
  readonly #tasks = new Set<TaskId>();
  readonly #attachments = new Set<TaskId>();

  get size(): number {
    return this.#services.size + this.#nodes.size + this.#tasks.size + this.#attachments.size;
  }

  add(key: AllocationKey): void {
    switch (key.kind) {
      case "service":
        this.#services.add(key.id);
        return;
      case "node":
        this.#nodes.add(key.id);
        return;
      case "task":
        this.#tasks.add(key.id);
        return;
      case "attachment":
        this.#attachments.add(key.id);
        return;
    }
  }

  take(limit: number): readonly AllocationKey[] {
    const services = take(this.#services, limit).map((id) => ({ kind: "service", id }) as const);
    const nodes = take(this.#nodes, limit - services.length);
    const left = limit - services.length - nodes.length;
    const tasks = take(this.#tasks, left);
    return [
      ...services,
      ...nodes.map((id) => ({ kind: "node", id }) as const),
      ...tasks.map((id) => ({ kind: "task", id }) as const),
      ...take(this.#attachments, left - tasks.length).map(
        (id) => ({ kind: "attachment", id }) as const,
      ),
    ];
  }
}

function take<Id>(ids: Set<Id>, limit: number): Id[] {
  const taken: Id[] = [];
  for (const id of ids) {
    if (taken.length >= limit) break;
    ids.delete(id);
    taken.push(id);
  }
  return taken;
}
