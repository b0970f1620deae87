/**
 * The leader's loops for volumes, with nodes that send rounds and renew leases once a second. Every test fails if a
 * commit replaces the copy of a lost primary whose lease has not ended, or leaves its tasks wanted.
 */
import { expect, onTestFinished } from "vitest";

import type { OrderContext } from "../../manager/features/volumes/operations/transport/node-volumes.js";
import { findVolume } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { isCommitted } from "../../manager/scheduling/volumes/core/model/operation-kinds.js";
import { poolsByNode } from "../../manager/scheduling/volumes/core/pool-assignments.js";
import type { StoreEvent } from "../../manager/store/core/change.js";
import { recordChange } from "../../manager/store/records/core/read-records.js";
import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { NodeId, ServiceId } from "../../shared/model/ids.js";
import { STACK_LABEL } from "../../shared/model/stack.js";
import type { PoolAssignments } from "../../shared/model/standby/replication.js";
import type { StandbyOrder } from "../../shared/model/standby/standby-orders.js";
import { shouldRun } from "../../shared/model/task-state.js";
import type { Volume } from "../../shared/records/volume.js";
import { OperationWorld, type Policies } from "../backups/operation-world.js";
import { labelsOf } from "../backups/policies.js";
import { MemoryPools } from "./memory-pools.js";
import { asking } from "./records-world.js";

export interface Stack {
  /** The volumes of each service, with their backup policies. By default `db` has `a`, and `web` has `b`. */
  readonly services?: Readonly<Record<string, Policies>>;
  readonly template?: TaskSpec;
  /** The nodes with a pool, by default n1 to n3. The others are removed. */
  readonly nodes?: readonly string[];
  /** With it, `world.skep` runs commands. */
  readonly hasApi?: boolean;
}

export class StandbyWorld {
  readonly world: OperationWorld;
  readonly pools: MemoryPools<string>;
  /** The hosts that are switched off. */
  readonly off = new Set<string>();
  /** The hosts that reach no other worker. They still reach the leader. */
  readonly apart = new Set<string>();
  /** Why the rounds of a host fail, as it reports for each of its volumes. */
  readonly errors = new Map<string, string>();
  /** A node that is down keeps the assignments that it had. */
  readonly #assignments = new Map<NodeId, PoolAssignments | undefined>();
  readonly #violations: string[] = [];

  private constructor(world: OperationWorld) {
    const { clock, ports, store } = world;
    this.world = world;
    this.pools = new MemoryPools({
      clock: world.timers,
      running: () => world.view.nodes().flatMap(({ id }) => (this.off.has(id) ? [] : [id])),
      reaches: (from, to) => !this.apart.has(from) && !this.apart.has(to),
      assignmentsOf: (nodeId) => this.#assignmentsOf(nodeId),
      contentOf: (nodeId, copyId) =>
        ports.disks.find(({ id, isPooled, node }) => isPooled && id === copyId && node === nodeId)
          ?.text,
      renewAtLeader: (nodeId, leaseIds) =>
        world.leases.renew(nodeId, { leaseIds, surrendered: [] }).grantedIds,
    });
    ports.inPool = (node, order, context) => this.#carryOut(node as NodeId, order, context);
    store.watch(({ events }) => events.forEach((event) => this.#check(event)));
    const tick = (): void => {
      this.pools.tick();
      this.#describe();
      clock.after(1_000, tick);
    };
    tick();
    onTestFinished(() => expect(this.#violations).toEqual([]));
  }

  /** The stack runs on n1, its volumes have the text `old`, and n2 is their standby. */
  static async start(stack: Stack = {}): Promise<StandbyWorld> {
    const { nodes = ["n1", "n2", "n3"], services = { db: { a: {} }, web: { b: {} } } } = stack;
    const world = await OperationWorld.startEmpty(nodes, stack.hasApi ? "with API" : "alone");
    const site = new StandbyWorld(world);
    for (const [name, policies] of Object.entries(services))
      await site.addService(name, policies, stack.template);
    await world.pass(10);
    world.ports.calls.length = 0;
    return site;
  }

  /** Its volumes are pooled from the start. */
  async addService(name: string, policies: Policies, template?: TaskSpec): Promise<void> {
    const { world } = this;
    const volumes = Object.keys(policies);
    for (const volume of volumes) {
      const labels = { "skep.slot": `${name}.1` };
      const disk = { node: "n1", id: `id${volume}`, name: volume, text: "old", labels };
      world.ports.disks.push({ ...disk, isPooled: true });
    }
    await world.addService(name, policies, template);
    const { frame, id: serviceId, revision } = world.view.service(name as ServiceId)!;
    const Labels = { ...labelsOf(policies), ...asking(...volumes), [STACK_LABEL]: "shop" };
    await world.apply({ kind: "update-service", serviceId, revision, frame: { ...frame, Labels } });
  }

  /** Cuts the power, and marks the node as down. */
  async lose(node: string): Promise<void> {
    this.off.add(node);
    await this.world.setState(node, "down");
  }

  async bringBack(node: string): Promise<void> {
    this.off.delete(node);
    await this.world.setState(node, "ready");
  }

  volume(key = "a"): Volume {
    return findVolume(this.world.view, key)!;
  }

  /** The node of the volume's standby. */
  standby(key = "a"): string | undefined {
    return this.volume(key).standby?.node?.id;
  }

  #assignmentsOf(nodeId: NodeId): PoolAssignments | undefined {
    const { view } = this.world;
    if (view.node(nodeId)?.status.state === "ready")
      this.#assignments.set(nodeId, poolsByNode(view, [], () => "").get(nodeId));
    return this.#assignments.get(nodeId);
  }

  #describe(): void {
    const { ports, view } = this.world;
    for (const { id } of view.nodes()) {
      const { Replications = {} } = this.pools.describe(id);
      const error = this.errors.get(id);
      if (error !== undefined)
        for (const report of Object.values(Replications)) report.Error = error;
      ports.described[id] = { Replications, Pool: ports.described[id]?.Pool ?? {} };
    }
    ports.onChange();
  }

  async #carryOut(node: NodeId, order: StandbyOrder, { onMoments, signal }: OrderContext) {
    const { ports } = this.world;
    switch (order.kind) {
      case "moments":
        return onMoments?.(this.pools.moments(node));
      case "round":
        if (order.holdId !== undefined && this.#hasRunningTask(node, order.keys))
          throw new FailedPreconditionError("a task runs during the last round");
        return onMoments?.(this.pools.round(node, order));
      case "take-over":
        return onMoments?.(await this.pools.takeOver(node, order, signal));
      case "clone":
        for (const { from, labels, to } of order.copies) {
          if (ports.find(node, to.name)) continue;
          const text = this.pools.contentOf(node, from);
          ports.disks.push({ node, ...to, text, labels, isPooled: true });
        }
        return;
      case "snapshot":
        for (const { from, to } of order.copies) {
          const original = ports.find(node, from.name);
          if (!original?.isPooled) throw new FailedPreconditionError(`${from.name} is not pooled`);
          ports.disks.push({ ...original, ...to });
        }
        return;
      case "drop-snapshots": {
        this.pools.dropSnapshots(node, order.key);
        return;
      }
    }
  }

  #hasRunningTask(node: NodeId, keys: readonly string[]): boolean {
    const slots = keys.flatMap((key) => this.volume(key).slots);
    return this.world.view
      .tasksOfNode(node)
      .some(
        ({ serviceId, status }) => status.state === "running" && slots.includes(`${serviceId}.1`),
      );
  }

  #check(event: StoreEvent): void {
    const { after, before } = recordChange(event) ?? {};
    if (after?.kind !== "volume-operation" || before?.kind !== "volume-operation") return;
    if (!isCommitted(after.facts) || isCommitted(before.facts)) return;
    const { view } = this.world;
    for (const { formerId, key } of after.facts.parts) {
      const { copies, slots } = this.volume(key);
      const former = copies.find(({ id }) => id === formerId);
      if (former === undefined || view.node(former.nodeId)?.status.state !== "down") continue;
      if (this.pools.hasLease(former.id)) this.#violations.push(`${key} still has its lease`);
      for (const { desired, serviceId } of view.tasksOfNode(former.nodeId))
        if (shouldRun(desired) && slots.includes(`${serviceId}.1`))
          this.#violations.push(`${serviceId} is still wanted on ${former.nodeId}`);
    }
  }
}
