/**
 * The addresses and ports in use, derived from the store's events. Allocations count immediately,
 * before they are committed. A task keeps its addresses until it has ended, even on an unreachable
 * node; an attachment until it is detached.
 */
import type { Attachment } from "../../../shared/model/attachment.js";
import type { NetworkId, NodeId, TaskId } from "../../../shared/model/ids.js";
import {
  allVips,
  type Network,
  type NetworkAddresses,
  networkName,
} from "../../../shared/model/network.js";
import type { Task } from "../../../shared/model/task.js";
import { isTerminal } from "../../../shared/model/task-state.js";
import type { StoreEvent } from "../../store/core/change.js";
import { AddressPool } from "./address-pool.js";
import { PortPool } from "./port-pool.js";
import {
  addressesInUse,
  addressKeys,
  NOTHING,
  type RecentlyReleased,
} from "./recently-released.js";

/** The allocated addresses, or the reason for a failure. */
export type AllocationResult =
  | { readonly kind: "allocated"; readonly addresses: readonly string[] }
  | { readonly kind: "failed"; readonly reason: string };

/**
 * Who needs an address. `placed` is an attachment whose node already has its own address on the
 * network, so that none must be reserved for the node.
 */
type Requester = "task" | "service" | "placed";

/** A task or an attachment. */
type Holder = Pick<Task, "id" | "nodeId" | "addresses">;

export class AllocatedResources {
  readonly ports = new PortPool();
  readonly #pools = new Map<NetworkId, AddressPool[]>();
  /** Nodes that have their own address on each network. */
  readonly #nodesWithGateway = new Map<NetworkId, Set<NodeId>>();
  /** Tasks whose node, assigned or not, may still need its own address. */
  readonly #awaitingGateway = new Map<NetworkId, Map<TaskId, NodeId | undefined>>();
  /** Number of tasks that got addresses by decisions that are not committed yet. */
  readonly #uncommitted = new Map<NetworkId, number>();
  #nodes = 0;

  observe(event: StoreEvent, nowMs: number): void {
    switch (event.type) {
      case "network":
        if (event.after !== undefined) this.addNetwork(event.after);
        else if (event.before !== undefined) this.#removeNetwork(event.before.id);
        return;
      case "service": {
        const { before, after } = event;
        this.#replace(allVips(before?.endpoint), allVips(after?.endpoint), nowMs);
        if (before?.endpoint) this.ports.release(before.id, before.endpoint.ports, nowMs);
        if (after?.endpoint) this.ports.markAllocated(after.id, after.endpoint.ports);
        return;
      }
      case "node": {
        const { before, after } = event;
        if (before !== undefined) this.#nodes -= 1;
        if (after !== undefined) this.#nodes += 1;
        this.#replace(before?.gateways, after?.gateways, nowMs);
        const id = (after ?? before)?.id;
        if (id !== undefined) this.#updateServedNetworks(id, before?.gateways, after?.gateways);
        return;
      }
      case "task": {
        const { before, after } = event;
        this.#replace(addressesInUse(before), addressesInUse(after), nowMs);
        if (before !== undefined && before.addresses === undefined)
          for (const { networkId } of after?.addresses ?? NOTHING)
            this.#countUncommitted(networkId, -1);
        this.#updateAwaitingGateway(unlessEnded(before), unlessEnded(after));
        return;
      }
      case "attachment":
        this.#observeAttachment(event.before, event.after, nowMs);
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

  /** Starts the cooldown for the addresses of a task that had ended before tracking began. */
  startTaskCooldown(task: Task, nowMs: number): void {
    if (!isTerminal(task.status.state)) return;
    for (const { networkId, addresses } of task.addresses ?? NOTHING)
      for (const pool of this.#pools.get(networkId) ?? [])
        for (const address of addresses) pool.startCooldownIfFree(address, nowMs);
  }

  /** Continues the cooldowns that this manager tracked before it became leader. */
  continueCooldowns(released: RecentlyReleased, nowMs: number): void {
    for (const { networkId, address, releasedMs } of released.addresses(nowMs))
      for (const pool of this.#pools.get(networkId) ?? [])
        pool.startCooldownIfFree(address, releasedMs);
    for (const [key, releasedMs] of released.ports(nowMs))
      this.ports.startCooldownIfFree(key, releasedMs);
  }

  /**
   * Starts the cooldown of everything that `former` had allocated and this state has not. A failed
   * command's addresses may already be in use somewhere.
   */
  startCooldownOfAll(former: AllocatedResources, nowMs: number): void {
    this.ports.startCooldownOfAll(former.ports, nowMs);
    for (const [networkId, pools] of this.#pools)
      for (const pool of pools) {
        const known = former.#pools.get(networkId)?.find(({ cidr }) => cidr === pool.cidr);
        if (known !== undefined) pool.startCooldownOfAll(known, nowMs);
      }
  }

  /**
   * Creates the pools of a network. Also called by decisions, which may see a network before it is
   * committed.
   */
  addNetwork(network: Network): void {
    const pools = this.#pools.get(network.id) ?? [];
    const known = new Set(pools.map(({ cidr }) => cidr));
    const added = network.subnets.filter(({ cidr }) => !known.has(cidr));
    if (added.length === 0 && pools.length > 0) return;
    const auxiliary = (network.spec.IPAM?.Config ?? []).flatMap(({ AuxiliaryAddresses = {} }) =>
      Object.values(AuxiliaryAddresses),
    );
    const created = added.map((subnet) => new AddressPool(subnet, auxiliary));
    this.#pools.set(network.id, [...pools, ...created]);
  }

  /**
   * Allocates one address per address family of the network.
   * @param held addresses that the requester has already. Their families get no other.
   */
  allocate(
    network: Network,
    requester: Requester,
    nowMs: number,
    held: readonly string[] = [],
  ): AllocationResult {
    this.addNetwork(network);
    const pools = this.#pools.get(network.id) ?? [];
    const reserved = this.#reservedForNodes(network.id, requester);
    const chosen: AddressPool[] = [];
    for (const family of new Set(pools.map((pool) => pool.family))) {
      const familyPools = pools.filter((pool) => pool.family === family);
      if (held.some((address) => familyPools.some((pool) => pool.contains(address)))) continue;
      const open = familyPools.filter((pool) => pool.freeCount(nowMs) > reserved);
      const [first] = open;
      if (first === undefined)
        return { kind: "failed", reason: fullReason(network, familyPools, nowMs) };
      chosen.push(first);
    }
    if (requester !== "service") this.#countUncommitted(network.id, 1);
    const addresses = chosen
      .map((pool) => pool.allocate(nowMs))
      .filter((address) => address !== undefined);
    return { kind: "allocated", addresses };
  }

  /**
   * Allocates the addresses that a user requested: all of them, or none and the reason. For the
   * remaining address families of the network, the next free address is allocated.
   */
  allocateSpecific(network: Network, wanted: readonly string[], nowMs: number): AllocationResult {
    this.addNetwork(network);
    const pools = this.#pools.get(network.id) ?? [];
    const allocated: string[] = [];
    const fail = (reason: string): AllocationResult => {
      for (const address of allocated) pools.some((pool) => pool.releaseImmediately(address));
      return { kind: "failed", reason };
    };
    for (const address of wanted) {
      const results = pools.map((pool) => pool.allocateSpecific(address));
      if (results.includes("in-use")) return fail("Address already in use");
      if (!results.includes("allocated"))
        return fail(
          `Invalid address ${address}: It does not belong to any of this network's subnets`,
        );
      allocated.push(address);
    }
    const families = new Set(pools.map(({ family }) => family));
    for (const address of allocated)
      for (const pool of pools) if (pool.contains(address)) families.delete(pool.family);
    for (const family of families) {
      const familyPools = pools.filter((pool) => pool.family === family);
      const chosen = familyPools.find((pool) => pool.freeCount(nowMs) > 0)?.allocate(nowMs);
      if (chosen === undefined) return fail(fullReason(network, familyPools, nowMs));
      allocated.push(chosen);
    }
    this.#countUncommitted(network.id, 1);
    return { kind: "allocated", addresses: allocated };
  }

  /** Allocates the fixed address of a service. @returns false if it is not free */
  allocateFixed(network: Network, address: string): boolean {
    this.addNetwork(network);
    const pools = this.#pools.get(network.id) ?? [];
    return pools.some((pool) => pool.allocateSpecific(address) === "allocated");
  }

  /** Releases addresses of a task that were allocated but never committed. */
  releaseImmediately({ networkId, addresses }: NetworkAddresses): void {
    this.#countUncommitted(networkId, -1);
    for (const address of addresses)
      this.#pools.get(networkId)?.some((pool) => pool.releaseImmediately(address));
  }

  /** The node's own address in each subnet; existing ones are kept. */
  allocateGateways(network: Network, present: readonly string[], nowMs: number): readonly string[] {
    this.addNetwork(network);
    const pools = this.#pools.get(network.id) ?? [];
    return pools
      .map((pool) => present.find((address) => pool.contains(address)) ?? pool.allocate(nowMs))
      .filter((address) => address !== undefined);
  }

  /** How many addresses must stay free, because the nodes of tasks may still need their own. */
  #reservedForNodes(networkId: NetworkId, requester: Requester): number {
    const nodesWithoutAddress = this.#nodes - (this.#nodesWithGateway.get(networkId)?.size ?? 0);
    const awaiting =
      (this.#awaitingGateway.get(networkId)?.size ?? 0) + (this.#uncommitted.get(networkId) ?? 0);
    return Math.max(0, Math.min(nodesWithoutAddress, awaiting + (requester === "task" ? 1 : 0)));
  }

  #countUncommitted(networkId: NetworkId, difference: 1 | -1): void {
    const count = (this.#uncommitted.get(networkId) ?? 0) + difference;
    this.#uncommitted.set(networkId, Math.max(0, count));
  }

  #replace(
    before: readonly NetworkAddresses[] = NOTHING,
    after: readonly NetworkAddresses[] = NOTHING,
    nowMs: number,
  ): void {
    if (before === after) return;
    const kept = new Set(addressKeys(after));
    for (const { networkId, addresses } of before)
      for (const address of addresses)
        if (!kept.has(`${networkId} ${address}`)) this.#release(networkId, address, nowMs);
    for (const { networkId, addresses } of after)
      for (const address of addresses)
        this.#pools.get(networkId)?.some((pool) => pool.markAllocated(address));
  }

  #release(networkId: NetworkId, address: string, nowMs: number): void {
    this.#pools.get(networkId)?.some((pool) => pool.release(address, nowMs));
  }

  #updateServedNetworks(
    nodeId: NodeId,
    before: readonly NetworkAddresses[] = NOTHING,
    after: readonly NetworkAddresses[] = NOTHING,
  ): void {
    for (const { networkId } of before) this.#nodesWithGateway.get(networkId)?.delete(nodeId);
    for (const { networkId } of after) {
      const served = this.#nodesWithGateway.get(networkId) ?? new Set();
      this.#nodesWithGateway.set(networkId, served.add(nodeId));
      const awaiting = this.#awaitingGateway.get(networkId);
      for (const [taskId, onNode] of awaiting ?? [])
        if (onNode === nodeId) awaiting?.delete(taskId);
    }
  }

  #observeAttachment(
    before: Attachment | undefined,
    after: Attachment | undefined,
    nowMs: number,
  ): void {
    this.#replace(before?.addresses, after?.addresses, nowMs);
    const had = new Set(before?.addresses?.map(({ networkId }) => networkId));
    if (before !== undefined)
      for (const { networkId } of after?.addresses ?? NOTHING)
        if (!had.has(networkId)) this.#countUncommitted(networkId, -1);
    this.#updateAwaitingGateway(before, after);
  }

  #updateAwaitingGateway(before: Holder | undefined, after: Holder | undefined): void {
    for (const { networkId } of before?.addresses ?? NOTHING)
      if (before !== undefined) this.#awaitingGateway.get(networkId)?.delete(before.id);
    if (after === undefined) return;
    for (const { networkId } of after.addresses ?? NOTHING) {
      const { nodeId } = after;
      if (nodeId !== undefined && this.#nodesWithGateway.get(networkId)?.has(nodeId) === true)
        continue;
      const awaiting =
        this.#awaitingGateway.get(networkId) ?? new Map<TaskId, NodeId | undefined>();
      this.#awaitingGateway.set(networkId, awaiting.set(after.id, nodeId));
    }
  }

  #removeNetwork(networkId: NetworkId): void {
    this.#pools.delete(networkId);
    this.#nodesWithGateway.delete(networkId);
    this.#awaitingGateway.delete(networkId);
    this.#uncommitted.delete(networkId);
  }
}

/** Returns undefined for an ended task, which needs no addresses. */
function unlessEnded(task: Task | undefined): Holder | undefined {
  return task === undefined || isTerminal(task.status.state) ? undefined : task;
}

function fullReason(network: Network, pools: readonly AddressPool[], nowMs: number): string {
  const name = networkName(network.spec);
  const size = pools.reduce((sum, pool) => sum + pool.size, 0);
  const coolingDown = pools.reduce((sum, pool) => sum + pool.coolingDownCount(nowMs), 0);
  const subnets = pools.map(({ cidr }) => cidr).join(" and ");
  const released =
    coolingDown === 0 ? "" : ` (${coolingDown} of them were released within the last minute)`;
  return `network ${name} is full: the ${size} addresses of ${subnets} are in use${released}; add a subnet to it (skep network update --subnet-add CIDR ${name}) or run fewer tasks on it`;
}
