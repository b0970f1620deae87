/**
 * Chooses the subnet of a new network from the cluster's address pools, without overlap with other
 * networks or with the routes of any host. Overlay subnets are added to the hosts' routing tables,
 * so overlapping a host's private network would disconnect it from the managers.
 */
import { formatRange, type IpRange, overlaps, rangeOf } from "../../../shared/model/ip-address.js";

export interface SubnetRequest {
  readonly pools: readonly string[];
  /** Prefix length of the subnet. */
  readonly bits: number;
  /** Subnets of other networks, and routes of hosts. */
  readonly taken: readonly string[];
  /**
   * Index of the first candidate. A number that is unique per network makes released subnets be
   * reused late.
   */
  readonly startIndex: number;
}

/** @returns undefined if the pools have no free subnet */
export function freeSubnet({ pools, bits, taken, startIndex }: SubnetRequest): string | undefined {
  const occupied = taken.map(rangeOf);
  for (const pool of pools) {
    const found = freeIn(rangeOf(pool), bits, occupied, BigInt(startIndex));
    if (found !== undefined) return formatRange(found);
  }
  return undefined;
}

/** Total number of subnets of this size in the pools. */
export function subnetCount(pools: readonly string[], bits: number): number {
  return pools.reduce((sum, pool) => sum + 2 ** Math.max(0, bits - rangeOf(pool).bits), 0);
}

function freeIn(
  pool: IpRange,
  wantedBits: number,
  occupied: readonly IpRange[],
  turn: bigint,
): IpRange | undefined {
  const bits = Math.max(wantedBits, pool.bits);
  const count = 1n << BigInt(bits - pool.bits);
  const size = (pool.last - pool.first + 1n) / count;
  const ascending = occupied
    .filter((conflict) => overlaps(conflict, pool))
    .sort((a, b) => Number(a.first - b.first));
  for (const start of [turn % count, 0n]) {
    let first = pool.first + start * size;
    for (const conflict of ascending) {
      if (conflict.first >= first + size) break;
      if (conflict.last >= first) first += ((conflict.last - first) / size + 1n) * size;
    }
    if (first <= pool.last) return { family: pool.family, bits, first, last: first + size - 1n };
  }
  return undefined;
}
