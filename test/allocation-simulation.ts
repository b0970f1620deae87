/**
 * A store with an allocator that decides synchronously, on a manual clock: a minimal cluster for
 * testing allocations.
 */
import { expect } from "vitest";

import type { AllocationContext } from "../manager/allocation/core/allocate.js";
import { decideAllocation } from "../manager/allocation/core/allocate.js";
import { COOLDOWN_MS } from "../manager/allocation/core/cooldowns.js";
import { PendingAllocations } from "../manager/allocation/core/pending-allocations.js";
import { RecentlyReleased } from "../manager/allocation/core/recently-released.js";
import { applyCommand, type ApplyResult } from "../manager/store/core/apply.js";
import type { Change, StoreEvent } from "../manager/store/core/change.js";
import { emptyReplicatedState } from "../manager/store/core/replicated-state.js";
import { runAtOnce } from "../shared/core/steps.js";
import { offsetIn, rangeOf } from "../shared/model/ip-address.js";
import type { NetworkAddresses } from "../shared/model/network.js";
import { isTerminal } from "../shared/model/task-state.js";
import { commandOf } from "./store/samples.js";

export class AllocationSimulation {
  readonly #replica = emptyReplicatedState();
  #pending: PendingAllocations;
  #freed = new RecentlyReleased();
  #nowMs = 0;
  /** When each address or port was last in use. */
  readonly #lastHeldMs = new Map<string, number>();
  #heldBefore = new Set<string>();

  readonly #observe: (event: StoreEvent) => void;

  /** @param observe called with each event after it was applied */
  constructor(observe: (event: StoreEvent) => void = () => undefined) {
    this.#observe = observe;
    this.#pending = runAtOnce(PendingAllocations.load(this.view, this.#nowMs));
  }

  get view() {
    return this.#replica.tables;
  }

  advanceTime(ms: number): void {
    this.#nowMs += ms;
  }

  /** Applies a change of a user or a node; changes whose precondition fails are skipped. */
  apply(change: Change): ApplyResult {
    const applied = applyCommand(this.#replica, commandOf([change], { atMs: this.#nowMs }));
    if (applied.kind === "applied") {
      this.#pending.observe(applied.events, this.#nowMs);
      this.#freed.observe(applied.events, this.#nowMs);
      for (const event of applied.events) this.#observe(event);
    }
    this.#recordUsage();
    return applied;
  }

  /** Leadership moves to a manager that has tracked all events. */
  changeLeader(): void {
    this.#pending = runAtOnce(
      PendingAllocations.load(this.view, this.#nowMs, { recentlyReleased: this.#freed }),
    );
  }

  /**
   * Leadership moves to a manager that has just started: it only has the store, which does not
   * contain addresses released and removed shortly before.
   */
  restartAll(): void {
    this.#lastHeldMs.clear();
    this.#freed = new RecentlyReleased();
    this.changeLeader();
  }

  /** Makes all possible allocations. */
  allocateAll(): void {
    this.#pending.retryBlocked();
    while (this.#pending.hasWork) {
      for (const key of this.#pending.take(10)) {
        const allocation: AllocationContext = {
          view: this.view,
          resources: this.#pending.resources,
          nowMs: this.#nowMs,
          atMs: this.#nowMs,
        };
        const decision = decideAllocation(allocation, key);
        if (decision.outcome === "blocked") this.#pending.markBlocked(key);
        if (decision.change !== undefined) expect(this.apply(decision.change).kind).toBe("applied");
      }
    }
  }

  /** No address or port has two owners. @throws if one has */
  checkOwnership(): void {
    const held = this.#held();
    expect(new Set(held).size).toBe(held.length);
    for (const node of this.view.nodes())
      for (const one of node.gateways ?? []) this.#checkSubnet(one);
    for (const task of this.view.tasks())
      for (const one of task.addresses ?? []) this.#checkSubnet(one);
    for (const { addresses = [] } of this.view.attachments())
      for (const one of addresses) this.#checkSubnet(one);
  }

  /**
   * Every address or port that is newly in use had been unused for at least a minute, or was never
   * used.
   */
  checkCooldowns(): void {
    const held = new Set(this.#held());
    for (const name of held) {
      const lastMs = this.#lastHeldMs.get(name);
      if (lastMs === undefined || this.#heldBefore.has(name) || this.#isSpecified(name)) continue;
      expect(this.#nowMs - lastMs, name).toBeGreaterThanOrEqual(COOLDOWN_MS);
    }
  }

  /** Ports and addresses that a user specifies explicitly are allocated without a cooldown. */
  #isSpecified(name: string): boolean {
    const isWanted = this.view
      .attachments()
      .flatMap(({ networks }) => networks)
      .some(({ networkId, wanted }) => wanted.some((one) => `${networkId} ${one}` === name));
    if (isWanted) return true;
    return this.view
      .services()
      .flatMap(({ frame }) => frame.EndpointSpec?.Ports ?? [])
      .some((port) => `${port.PublishedPort ?? 0}/${port.Protocol ?? "tcp"}` === name);
  }

  #recordUsage(): void {
    this.checkCooldowns();
    this.#heldBefore = new Set(this.#held());
    for (const name of this.#heldBefore) this.#lastHeldMs.set(name, this.#nowMs);
  }

  #held(): string[] {
    const { view } = this;
    const names = (all: readonly NetworkAddresses[] = []): string[] =>
      all.flatMap(({ networkId, addresses }) => addresses.map((a) => `${networkId} ${a}`));
    return [
      ...view
        .tasks()
        .flatMap((task) => (isTerminal(task.status.state) ? [] : names(task.addresses))),
      ...view.attachments().flatMap(({ addresses }) => names(addresses)),
      ...view.nodes().flatMap((node) => names(node.gateways)),
      ...view.services().flatMap((service) => names(service.endpoint?.vips)),
      ...view
        .services()
        .flatMap(({ endpoint }) => endpoint?.ports ?? [])
        .filter((port) => port.PublishMode !== "host")
        .map((port) => `${port.PublishedPort ?? 0}/${port.Protocol ?? "tcp"}`),
    ];
  }

  #checkSubnet({ networkId, addresses }: NetworkAddresses): void {
    const subnets = this.view.network(networkId)?.subnets;
    if (subnets === undefined) return; // ended tasks may outlive their networks
    for (const address of addresses) {
      const home = subnets.find(({ cidr }) => offsetIn(rangeOf(cidr), address) !== undefined);
      expect(home, `${address} on ${networkId}`).toBeDefined();
      expect(address).not.toBe(home?.gateway);
    }
  }
}
