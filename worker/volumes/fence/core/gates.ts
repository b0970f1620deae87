/** What `skepd` asks of the renewer, and the gates that the renewer makes of it. */
import type { FencedTask, FenceState, Lease } from "./fence-state.js";

export interface RenewalPlan {
  /** The leases to renew. Any other lease has ended. */
  readonly leases: readonly Lease[];
  readonly tasks: readonly Pick<FencedTask, "bindings" | "macs">[];
  /** `host:port` */
  readonly managers: readonly string[];
}

/** The frames of these addresses pass only while the kernel has the ticket. */
export interface Gate {
  readonly leaseId: string;
  readonly macs: readonly string[];
  /** Absent if the lease has had no grant, so nothing passes. */
  readonly ticket?: number;
}

export function renewalPlan(
  { copies, tasks }: FenceState,
  managers: readonly string[],
): RenewalPlan {
  const ofTasks = tasks
    .flatMap(({ bindings }) => bindings)
    .flatMap(({ lease, next }) => [lease, next])
    .filter((lease) => lease !== undefined);
  const leases = [...ofTasks, ...copies.map(({ lease }) => lease)];
  return {
    leases: [...new Map(leases.map((lease) => [lease.id, lease])).values()],
    tasks,
    managers,
  };
}

/** Cuts off every task at once, also one that waits for its first lease. */
export function closedPlan({ tasks }: FenceState): RenewalPlan {
  const closed = tasks.map(({ bindings, macs }) => ({
    macs,
    bindings: bindings.map(({ copyId, lease, next = lease }) => ({
      copyId,
      ...(next && { lease: next }),
    })),
  }));
  return { leases: [], tasks: closed, managers: [] };
}

/** @param tickets the ticket of the last grant or surrender of each lease */
export function gatesOf({ tasks }: RenewalPlan, tickets: ReadonlyMap<string, number>): Gate[] {
  const macsOfLease = new Map<string, string[]>();
  for (const { bindings, macs } of tasks) {
    for (const { lease, next } of bindings) {
      const leaseId = next !== undefined && tickets.has(next.id) ? next.id : lease?.id;
      if (leaseId !== undefined && macs.length > 0)
        macsOfLease.getOrInsert(leaseId, []).push(...macs);
    }
  }
  return [...macsOfLease].map(([leaseId, macs]) => {
    const ticket = tickets.get(leaseId);
    return { leaseId, macs: [...new Set(macs)], ...(ticket !== undefined && { ticket }) };
  });
}
