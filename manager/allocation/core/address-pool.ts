/**
 * The addresses of one subnet: which are allocated and which is next. Allocation is round-robin,
 * and a released address is not reused within a minute.
 */
import { addressAt, type IpRange, offsetIn, rangeOf } from "../../../shared/model/ip-address.js";
import { ADDRESSES_MAX, type NetworkSubnet } from "../../../shared/model/network.js";
import { Cooldowns } from "./cooldowns.js";

/** A subnet of up to this size has no network and broadcast addresses (RFC 3021). */
const POINT_TO_POINT = 2n;

export class AddressPool {
  readonly cidr: string;
  readonly family: IpRange["family"];
  /** Number of allocatable addresses. */
  readonly size: number;
  readonly #subnet: IpRange;
  readonly #first: number;
  readonly #last: number;
  readonly #allocated = new Set<number>();
  readonly #cooldowns = new Cooldowns<number>();
  readonly #reserved = new Set<number>();
  /** The auxiliary addresses of the network's spec, which are allocated only on request. */
  readonly #auxiliary = new Set<number>();
  /** The addresses that users have requested outside of the range for automatic allocation. */
  readonly #outsideRange = new Set<number>();
  readonly #whole: Bounds;
  #next: number;

  constructor({ cidr, range, gateway }: NetworkSubnet, auxiliary: readonly string[] = []) {
    this.cidr = cidr;
    this.#subnet = rangeOf(cidr);
    this.family = this.#subnet.family;
    const { first, last, whole } = usable(
      this.#subnet,
      range === undefined ? undefined : rangeOf(range),
    );
    this.#whole = whole;
    this.#first = first;
    this.#last = last;
    this.#next = first;
    const reserved = gateway === undefined ? undefined : this.#offset(gateway);
    if (reserved !== undefined && reserved >= first && reserved <= last)
      this.#reserved.add(reserved);
    for (const address of auxiliary) {
      const offset = this.#offset(address);
      if (offset !== undefined && offset !== reserved && this.#isAutomatic(offset))
        this.#auxiliary.add(offset);
    }
    this.size = last - first + 1 - this.#reserved.size - this.#auxiliary.size;
  }

  /** Number of addresses that are neither allocated nor in cooldown. */
  freeCount(nowMs: number): number {
    return Math.max(0, this.size - this.#allocated.size - this.#cooldowns.count(nowMs));
  }

  coolingDownCount(nowMs: number): number {
    return this.#cooldowns.count(nowMs);
  }

  /** Marks the address as allocated. @returns false if it is not in this subnet */
  markAllocated(address: string): boolean {
    const offset = this.#offset(address);
    if (offset === undefined) return false;
    if (!this.#isAutomatic(offset)) {
      this.#outsideRange.add(offset);
      return true;
    }
    this.#cooldowns.cancel(offset);
    if (!this.#allocated.has(offset)) this.#next = offset + 1;
    this.#allocated.add(offset);
    return true;
  }

  /** @returns whether it was allocated from this pool */
  release(address: string, nowMs: number): boolean {
    const offset = this.#offset(address);
    if (offset === undefined) return false;
    if (this.#outsideRange.delete(offset)) return true;
    if (!this.#allocated.delete(offset)) return false;
    this.#cooldowns.start(offset, nowMs);
    return true;
  }

  /**
   * Releases an address that was never committed, without a cooldown.
   * @returns whether it was allocated from this pool
   */
  releaseImmediately(address: string): boolean {
    const offset = this.#offset(address);
    return (
      offset !== undefined && (this.#outsideRange.delete(offset) || this.#allocated.delete(offset))
    );
  }

  /**
   * Starts the cooldown of an address that was released at `releasedMs`, unless it is allocated
   * again.
   */
  startCooldownIfFree(address: string, releasedMs: number): void {
    const offset = this.#offset(address);
    if (offset === undefined || this.#allocated.has(offset) || !this.#isAutomatic(offset)) return;
    this.#cooldowns.start(offset, releasedMs);
  }

  /**
   * Starts the cooldown of all addresses that were allocated or in cooldown in `former` and are not
   * allocated here.
   */
  startCooldownOfAll(former: AddressPool, nowMs: number): void {
    for (const offset of [...former.#cooldowns.keys(), ...former.#allocated])
      if (!this.#allocated.has(offset)) this.#cooldowns.start(offset, nowMs);
  }

  contains(address: string): boolean {
    return this.#offset(address) !== undefined;
  }

  /** Allocates the next address. @returns undefined if none is free */
  allocate(nowMs: number): string | undefined {
    if (this.freeCount(nowMs) === 0) return undefined;
    for (let tried = this.#first; tried <= this.#last; tried++) {
      if (this.#next > this.#last || this.#next < this.#first) this.#next = this.#first;
      const offset = this.#next++;
      if (
        this.#allocated.has(offset) ||
        this.#cooldowns.has(offset, nowMs) ||
        this.#reserved.has(offset) ||
        this.#auxiliary.has(offset)
      )
        continue;
      this.#allocated.add(offset);
      return addressAt(this.#subnet, BigInt(offset));
    }
    return undefined;
  }

  /**
   * Allocates a specific address for a user, even during its cooldown or outside of the range for
   * automatic allocation.
   */
  allocateSpecific(address: string): "allocated" | "in-use" | "outside" {
    const offset = this.#offset(address);
    const { first, last } = this.#whole;
    if (offset === undefined || offset < first || offset > last) return "outside";
    if (this.#allocated.has(offset) || this.#outsideRange.has(offset) || this.#reserved.has(offset))
      return "in-use";
    this.#cooldowns.cancel(offset);
    (this.#isAutomatic(offset) ? this.#allocated : this.#outsideRange).add(offset);
    return "allocated";
  }

  #isAutomatic(offset: number): boolean {
    return offset >= this.#first && offset <= this.#last && !this.#auxiliary.has(offset);
  }

  #offset(address: string): number | undefined {
    const offset = offsetIn(this.#subnet, address);
    return offset === undefined || offset > ADDRESSES_MAX ? undefined : Number(offset);
  }
}

/** Number of allocatable addresses, as counted by `network inspect`. */
export function poolSize(subnet: NetworkSubnet): number {
  return new AddressPool(subnet).size;
}

/** Offsets in the subnet, both inclusive. */
interface Bounds {
  readonly first: number;
  readonly last: number;
}

/**
 * The range for automatic allocation, and `whole`, the range that users may request addresses from.
 */
function usable(subnet: IpRange, range: IpRange | undefined): Bounds & { readonly whole: Bounds } {
  const size = subnet.last - subnet.first + 1n;
  const whole =
    size <= POINT_TO_POINT
      ? { first: 0n, last: size - 1n }
      : { first: 1n, last: subnet.family === "ipv4" ? size - 2n : size - 1n };
  const from = range === undefined ? 0n : range.first - subnet.first;
  const to = range === undefined ? size - 1n : range.last - subnet.first;
  const first = whole.first > from ? whole.first : from;
  const lastInRange = whole.last < to ? whole.last : to;
  const last = lastInRange > ADDRESSES_MAX ? ADDRESSES_MAX : lastInRange;
  const highest = whole.last > ADDRESSES_MAX ? ADDRESSES_MAX : whole.last;
  return {
    first: Number(first),
    last: Number(last),
    whole: { first: Number(whole.first), last: Number(highest) },
  };
}
