/**
 * Renews the leases of a primary, and is the only writer of its gates.
 *
 * Invariants:
 * - A ticket is in the kernel before its request is sent, and a gate points at it only after the grant. So no pause of
 *   this process, and no late answer, keeps a gate open for longer than the duration after the grant.
 * - No ticket is added twice, because that would open a gate that still points at it.
 * - The ticket of a surrender is never added, and a request names the surrender only after the kernel has closed its gate.
 */
import { setMaxListeners } from "node:events";

import { Limiter } from "../../../../shared/async/limiter.js";
import { pause } from "../../../../shared/async/signals.js";
import { Wakeup } from "../../../../shared/async/wakeup.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import {
  NO_GRANTS,
  type RenewRequest,
  type RenewResponse,
  type Revocation,
} from "../../../../shared/model/standby/renewal.js";
import { COPY_LEASE } from "../../../../shared/model/standby/replication.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import type { Logger } from "../../../../shared/ports/logger.js";
import type { Lease } from "../core/fence-state.js";
import { type Gate, gatesOf, type RenewalPlan } from "../core/gates.js";

export interface GateKernel {
  /** The monotonic time since the host has started, which is the same for all processes. */
  uptimeMs(): number;
  /** The ticket at which the gate of each lease points. */
  readTickets(): Promise<ReadonlyMap<string, number>>;
  /** Replaces all gates, and adds a ticket that lasts for `COPY_LEASE.durationMs`. One call at a time. */
  write(gates: readonly Gate[], newTicket?: number): Promise<void>;
}

export interface Grantor {
  readonly address: string;
  /** Absent for a manager, which asks the leader. */
  readonly standbyId?: NodeId;
}

/** @throws the grantor has not answered in time */
export type AskGrantor = (
  grantor: Grantor,
  request: RenewRequest,
  signal: AbortSignal,
) => Promise<RenewResponse>;

export interface LeaseRenewerOptions {
  readonly kernel: GateKernel;
  readonly ask: AskGrantor;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Round {
  readonly ticket: number;
  readonly surrendered: readonly Revocation[];
  /** `host:port` */
  readonly managers: readonly string[];
}

/** The managers are asked if the standby has not granted within this time. */
const STANDBY_PATIENCE_MS = 300;
/** A ticket's number is the uptime in this unit, so no earlier process has used it. 32 bits last for 13 years. */
const TICKET_UNIT_MS = 100;

export class LeaseRenewer {
  readonly #options: LeaseRenewerOptions;
  readonly #writes = new Limiter(1);
  readonly #earlyRound = new Wakeup();
  #plan: RenewalPlan | undefined;
  /** The ticket of the newest grant or surrender of each lease. */
  readonly #tickets: Map<string, number>;
  /** The last surrender of each lease. It holds until a later grant. */
  readonly #surrenders = new Map<string, { readonly revokedBy: string; readonly ticket: number }>();
  #lastTicket: number;
  /** The leases for which the last round has asked. */
  #asked: ReadonlySet<string> = new Set();
  /** Undefined if the last write has failed, or while one of another plan runs. */
  #written: { readonly plan: string; readonly granted: readonly string[] } | undefined;
  #writingSinceMs: number | undefined;
  /** When each lease was last granted or first wanted, and whether its end was logged. */
  readonly #seen = new Map<string, { readonly atMs: number; hasEnded: boolean }>();

  /** Takes over the gates of an earlier renewer, which must have ended. */
  static async open(options: LeaseRenewerOptions): Promise<LeaseRenewer> {
    return new LeaseRenewer(options, await options.kernel.readTickets());
  }

  private constructor(options: LeaseRenewerOptions, tickets: ReadonlyMap<string, number>) {
    this.#options = options;
    this.#tickets = new Map(tickets);
    // The ticket of a surrender may be ahead of the uptime.
    this.#lastTicket = Math.max(this.#ticketOfNow(), ...tickets.values());
  }

  /**
   * Resolves once the kernel has the plan's gates. `skepd` kills a renewer that answers late, so an unchanged plan
   * waits only for a write that has outlasted a lease.
   * @returns the ids of the leases that have had a grant
   */
  async apply(plan: RenewalPlan): Promise<readonly string[]> {
    const text = JSON.stringify(plan);
    const isSame = text === JSON.stringify(this.#plan);
    this.#plan = plan;
    for (const leases of [this.#tickets, this.#surrenders, this.#seen])
      for (const leaseId of leases.keys()) if (!this.#isWanted(leaseId)) leases.delete(leaseId);
    if (this.#hasNewLease()) this.#earlyRound.wake();
    if (isSame && this.#written?.plan === text && !this.#isStuck()) return this.#written.granted;
    return await this.#writes.run(async () =>
      this.#written?.plan === text ? this.#written.granted : await this.#write(),
    );
  }

  /** Runs until `signal` aborts. Rounds overlap, so that a silent grantor does not delay the next one. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    // Each open request has a listener, and Node.js warns of a leak above ten.
    setMaxListeners(0, signal);
    while (!signal.aborted) {
      while (this.#ticketOfNow() <= this.#lastTicket && !isAborted(signal))
        await pause(clock, TICKET_UNIT_MS / 2, signal);
      const dueMs = clock.nowMs() + COPY_LEASE.renewalPeriodMs;
      if (!isAborted(signal)) await this.#beginRound(signal);
      if (!this.#hasNewLease() && !this.#hasNewSurrender())
        await this.#earlyRound.waitAtMost(clock, dueMs - clock.nowMs(), signal);
    }
  }

  async #beginRound(signal: AbortSignal): Promise<void> {
    if (this.#plan === undefined) return;
    const { leases, managers, tasks } = this.#plan;
    this.#asked = new Set(leases.map(({ id }) => id));
    if (leases.length === 0 && tasks.length === 0) return;
    this.#logEnds(leases);
    const ticket = (this.#lastTicket = this.#ticketOfNow());
    // The surrenders are read before the write, so each one that is sent has a closed gate.
    const surrendered = this.#presentSurrenders();
    if (!(await this.#tryWrite(ticket))) return;
    for (const standbyId of new Set(leases.map((lease) => lease.standbyId))) {
      const own = leases.filter((lease) => lease.standbyId === standbyId);
      void this.#renew(own, { ticket, surrendered, managers }, signal);
    }
  }

  /** @param leases of one standby */
  async #renew(
    leases: readonly Lease[],
    { managers, surrendered, ticket }: Round,
    signal: AbortSignal,
  ): Promise<void> {
    // The lease of a copy comes after those of its tasks, and has the standby's newest address.
    const { address, standbyId } = leases.at(-1) as Lease;
    const leaseIds = leases.map(({ id }) => id);
    const answered = new Wakeup();
    const patience = answered.waitAtMost(this.#options.clock, STANDBY_PATIENCE_MS, signal);
    void this.#ask({ address, standbyId }, { leaseIds, surrendered }, ticket, signal).then(
      ({ revoked }) => {
        // The standby learns of a revocation after the leader, so from now on both refuse the lease.
        this.#surrender(revoked, ticket);
        answered.wake();
      },
    );
    await patience;
    const missing = leaseIds.filter((leaseId) => (this.#tickets.get(leaseId) ?? -1) < ticket);
    if (missing.length === 0 || signal.aborted) return;
    const request = { leaseIds: missing, surrendered };
    for (const manager of managers) void this.#ask({ address: manager }, request, ticket, signal);
  }

  async #ask(
    grantor: Grantor,
    request: RenewRequest,
    ticket: number,
    signal: AbortSignal,
  ): Promise<RenewResponse> {
    const { ask, clock, logger } = this.#options;
    const response = await ask(grantor, request, signal).catch((error: unknown) => {
      logger.debug({ ...grantor, error }, "cannot renew leases");
      return NO_GRANTS;
    });
    const renewed = request.leaseIds.filter(
      (id) =>
        response.grantedIds.includes(id) &&
        this.#isWanted(id) &&
        (this.#tickets.get(id) ?? -1) < ticket,
    );
    if (renewed.length === 0 || signal.aborted) return response;
    for (const leaseId of renewed) {
      if (this.#seen.get(leaseId)?.hasEnded === true)
        logger.info({ leaseId }, "a lease that had ended was renewed");
      this.#seen.set(leaseId, { atMs: clock.nowMs(), hasEnded: false });
      this.#tickets.set(leaseId, ticket);
    }
    await this.#tryWrite();
    return response;
  }

  /**
   * Points the gates at a ticket that is never added, and is newer than the tickets of all open requests. The next
   * round writes that, and tells the grantors, so that a takeover need not wait for the end of the leases.
   * @param answeredTicket the ticket of the request that has found the revocations
   */
  #surrender(revoked: readonly Revocation[], answeredTicket: number): void {
    const ticket = this.#lastTicket + 1;
    for (const { leaseId, revokedBy } of revoked) {
      const present = this.#tickets.get(leaseId);
      if (present === undefined || present >= answeredTicket) continue;
      // A standby that is cut off from the leader repeats a revocation that has ended.
      if (this.#surrenders.get(leaseId)?.revokedBy === revokedBy) continue;
      this.#lastTicket = ticket;
      this.#tickets.set(leaseId, ticket);
      this.#surrenders.set(leaseId, { revokedBy, ticket });
      this.#seen.set(leaseId, { atMs: this.#options.clock.nowMs(), hasEnded: true });
      this.#options.logger.warn(
        { leaseId, revokedBy },
        "a lease is revoked, so its tasks are cut off",
      );
    }
    if (this.#hasNewSurrender()) this.#earlyRound.wake();
  }

  /** Whether no round has begun since a surrender. */
  #hasNewSurrender(): boolean {
    return this.#surrenders.values().some(({ ticket }) => ticket === this.#lastTicket);
  }

  #presentSurrenders(): Revocation[] {
    return [...this.#surrenders]
      .filter(([leaseId, { ticket }]) => this.#tickets.get(leaseId) === ticket)
      .map(([leaseId, { revokedBy }]) => ({ leaseId, revokedBy }));
  }

  /** The next round writes everything again. */
  async #tryWrite(newTicket?: number): Promise<boolean> {
    return await this.#writes.run(async () => {
      const isFirstFailure = this.#written !== undefined;
      try {
        await this.#write(newTicket);
        return true;
      } catch (error) {
        this.#options.logger[isFirstFailure ? "warn" : "debug"](
          { error },
          "cannot write the fence",
        );
        return false;
      }
    });
  }

  /** @returns the ids of the leases that have had a grant */
  async #write(newTicket?: number): Promise<readonly string[]> {
    const plan = this.#plan as RenewalPlan;
    const granted = [...this.#tickets.keys()];
    const { clock, kernel } = this.#options;
    const text = JSON.stringify(plan);
    if (this.#written?.plan !== text) this.#written = undefined;
    this.#writingSinceMs = clock.nowMs();
    try {
      await kernel.write(gatesOf(plan, this.#tickets), newTicket);
    } catch (error) {
      this.#written = undefined;
      throw error;
    } finally {
      this.#writingSinceMs = undefined;
    }
    this.#written = { plan: text, granted };
    return granted;
  }

  #isStuck(): boolean {
    const nowMs = this.#options.clock.nowMs();
    return nowMs - (this.#writingSinceMs ?? nowMs) >= COPY_LEASE.durationMs;
  }

  #logEnds(leases: readonly Lease[]): void {
    const { clock, logger } = this.#options;
    for (const { address, id } of leases) {
      const seen = this.#seen.get(id) ?? { atMs: clock.nowMs(), hasEnded: false };
      this.#seen.set(id, seen);
      if (seen.hasEnded || clock.nowMs() - seen.atMs < COPY_LEASE.durationMs) continue;
      seen.hasEnded = true;
      logger.warn({ leaseId: id, standby: address }, "a lease has ended, so its tasks are cut off");
    }
  }

  #isWanted(leaseId: string): boolean {
    return this.#plan?.leases.some(({ id }) => id === leaseId) === true;
  }

  #hasNewLease(): boolean {
    return this.#plan?.leases.some(({ id }) => !this.#asked.has(id)) === true;
  }

  #ticketOfNow(): number {
    return Math.floor(this.#options.kernel.uptimeMs() / TICKET_UNIT_MS);
  }
}

/** A function, because the value changes during awaits. */
function isAborted(signal: AbortSignal): boolean {
  return signal.aborted;
}
