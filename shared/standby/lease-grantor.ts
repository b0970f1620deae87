/**
 * Grants the leases of copies, on a standby and on the leader, and knows when they have ended. A primary starts the
 * time of a lease before it asks, so a lease ends no later than its duration after the last grant.
 */
import type { NodeId } from "../model/ids.js";
import type { LeaseHolder } from "../model/standby/lease-holder.js";
import type { RenewRequest, RenewResponse, Revocation } from "../model/standby/renewal.js";
import { COPY_LEASE } from "../model/standby/replication.js";
import type { Clock } from "../ports/clock.js";

/** The primary's clock may be a tenth slower than the grantor's. */
export const LEASE_END_MS = COPY_LEASE.durationMs + COPY_LEASE.durationMs / 10;

/** How often a wait checks whether the revocation or a surrender has arrived. */
const POLL_MS = 50;

export interface LeaseGrantorOptions {
  readonly clock: Clock;
  /**
   * Undefined if the lease is unknown. It must read a state that survives a crash, because a revocation that is lost
   * would let the lease begin again.
   */
  readonly holderOf: (leaseId: string) => LeaseHolder | undefined;
}

/** Create it when no earlier grantor can answer a new request: at the start of the process, or of the leader's term. */
export class LeaseGrantor {
  readonly #options: LeaseGrantorOptions;
  /** An earlier grantor may have granted any lease until this time. */
  readonly #createdMs: number;
  /** The time of the last grant of each lease, oldest first. */
  readonly #grantedMs = new Map<string, number>();

  constructor(options: LeaseGrantorOptions) {
    this.#options = options;
    this.#createdMs = options.clock.nowMs();
  }

  /** Grants those of the leases that the node holds, unless they are revoked. */
  renew(nodeId: NodeId, { leaseIds, surrendered }: RenewRequest): RenewResponse {
    const revoked = leaseIds
      .map((leaseId) => this.#revocationOf(leaseId, nodeId))
      .filter((revocation) => revocation !== undefined);
    // The surrender to an earlier revocation says nothing about the grants since then.
    // The wait for the grants of an earlier grantor remains in any case.
    for (const { leaseId, revokedBy } of surrendered)
      if (this.#revocationOf(leaseId, nodeId)?.revokedBy === revokedBy)
        this.#grantedMs.delete(leaseId);
    return { grantedIds: this.#grant(nodeId, leaseIds), revoked };
  }

  #grant(nodeId: NodeId, leaseIds: readonly string[]): string[] {
    const nowMs = this.#options.clock.nowMs();
    for (const [leaseId, grantedMs] of this.#grantedMs) {
      if (nowMs < grantedMs + LEASE_END_MS) break;
      this.#grantedMs.delete(leaseId);
    }
    const granted = leaseIds.filter((leaseId) => this.#granteeOf(leaseId) === nodeId);
    for (const leaseId of granted) {
      this.#grantedMs.delete(leaseId);
      this.#grantedMs.set(leaseId, nowMs);
    }
    return granted;
  }

  /**
   * Resolves once none of the leases can be granted, and every grant of this grantor and of its predecessors has ended.
   * @throws the signal's reason
   */
  async untilEnded(leaseIds: readonly string[], signal: AbortSignal): Promise<void> {
    for (;;) {
      const waitMs = Math.max(0, ...leaseIds.map((leaseId) => this.#waitMs(leaseId)));
      if (waitMs === 0) return;
      await this.#options.clock.sleep(Math.min(waitMs, POLL_MS), signal);
    }
  }

  #waitMs(leaseId: string): number {
    if (this.#granteeOf(leaseId) !== undefined) return Infinity;
    const endMs = (this.#grantedMs.get(leaseId) ?? this.#createdMs) + LEASE_END_MS;
    return Math.ceil(endMs - this.#options.clock.nowMs());
  }

  /** The node that may renew the lease now. */
  #granteeOf(leaseId: string): NodeId | undefined {
    const holder = this.#options.holderOf(leaseId);
    return holder?.revokedBy === undefined ? holder?.nodeId : undefined;
  }

  /** Undefined unless the node holds the lease, and that is revoked. */
  #revocationOf(leaseId: string, nodeId: NodeId): Revocation | undefined {
    const holder = this.#options.holderOf(leaseId);
    if (holder?.nodeId !== nodeId || holder.revokedBy === undefined) return undefined;
    return { leaseId, revokedBy: holder.revokedBy };
  }
}
