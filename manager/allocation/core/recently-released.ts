/**
 * Addresses and ports released within the last minute. Every manager tracks them from the store's
 * events, because a new leader must continue their cooldown and the committed state does not
 * contain them. A manager that has just started only has those that can still be derived from the
 * store.
 */
import type { NetworkId } from "../../../shared/model/ids.js";
import { allVips, type NetworkAddresses } from "../../../shared/model/network.js";
import { portKey } from "../../../shared/model/port-key.js";
import type { Task } from "../../../shared/model/task.js";
import { isTerminal } from "../../../shared/model/task-state.js";
import type { StoreEvent } from "../../store/core/change.js";
import { COOLDOWN_MS } from "./cooldowns.js";
import { isMeshPort } from "./port-pool.js";

export const NOTHING: readonly NetworkAddresses[] = [];

export interface ReleasedAddress {
  readonly networkId: NetworkId;
  readonly address: string;
  readonly releasedMs: number;
}

export class RecentlyReleased {
  /** The keys are `network address`. The earliest release comes first, as in `#ports`. */
  readonly #addresses = new Map<string, ReleasedAddress>();
  /** Time of release by `80/tcp`. */
  readonly #ports = new Map<string, number>();

  /** @param nowMs monotonic clock */
  observe(events: readonly StoreEvent[], nowMs: number): void {
    for (const event of events) this.#observe(event, nowMs);
    this.#removeExpired(nowMs);
  }

  addresses(nowMs: number): readonly ReleasedAddress[] {
    this.#removeExpired(nowMs);
    return [...this.#addresses.values()];
  }

  /** Time of release by `80/tcp`. */
  ports(nowMs: number): ReadonlyMap<string, number> {
    this.#removeExpired(nowMs);
    return this.#ports;
  }

  #observe(event: StoreEvent, nowMs: number): void {
    switch (event.type) {
      case "service": {
        const { before, after } = event;
        this.#trackReleased(allVips(before?.endpoint), allVips(after?.endpoint), nowMs);
        const kept = new Set(meshKeys(after));
        for (const key of meshKeys(before)) {
          if (kept.has(key)) continue;
          this.#ports.delete(key);
          this.#ports.set(key, nowMs);
        }
        return;
      }
      case "attachment":
        this.#trackReleased(event.before?.addresses, event.after?.addresses, nowMs);
        return;
      case "node":
        this.#trackReleased(event.before?.gateways, event.after?.gateways, nowMs);
        return;
      case "task":
        this.#trackReleased(addressesInUse(event.before), addressesInUse(event.after), nowMs);
        return;
      case "network":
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

  #trackReleased(
    before: readonly NetworkAddresses[] = [],
    after: readonly NetworkAddresses[] = [],
    releasedMs: number,
  ): void {
    if (before === after || before.length === 0) return;
    const kept = new Set(addressKeys(after));
    for (const { networkId, addresses } of before) {
      for (const address of addresses) {
        const key = `${networkId} ${address}`;
        if (kept.has(key)) continue;
        this.#addresses.delete(key);
        this.#addresses.set(key, { networkId, address, releasedMs });
      }
    }
  }

  #removeExpired(nowMs: number): void {
    for (const [key, { releasedMs }] of this.#addresses) {
      if (nowMs - releasedMs < COOLDOWN_MS) break;
      this.#addresses.delete(key);
    }
    for (const [key, releasedMs] of this.#ports) {
      if (nowMs - releasedMs < COOLDOWN_MS) break;
      this.#ports.delete(key);
    }
  }
}

function meshKeys(service: (StoreEvent & { readonly type: "service" })["before"]): string[] {
  return (service?.endpoint?.ports ?? [])
    .filter(isMeshPort)
    .map((port) => portKey(port.PublishedPort, port.Protocol));
}

/** The addresses of a task until it has ended. */
export function addressesInUse(task: Task | undefined): readonly NetworkAddresses[] {
  return task === undefined || isTerminal(task.status.state)
    ? NOTHING
    : (task.addresses ?? NOTHING);
}

/** Keys of the form `network address`. */
export function addressKeys(all: readonly NetworkAddresses[]): string[] {
  return all.flatMap(({ networkId, addresses }) =>
    addresses.map((address) => `${networkId} ${address}`),
  );
}
