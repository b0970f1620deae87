/** The kernel's side of the fence, in memory. */
import { COPY_LEASE } from "../../shared/model/standby/replication.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Gate } from "../../worker/volumes/fence/core/gates.js";
import type { GateKernel } from "../../worker/volumes/fence/renewer/lease-renewer.js";

export class MemoryGates implements GateKernel {
  onChange: () => void = () => undefined;
  hasReusedTicket = false;
  readonly #clock: Clock;
  #gates: readonly Gate[] = [];
  readonly #expiresMs = new Map<number, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  isGated(mac: string): boolean {
    return this.#gates.some(({ macs }) => macs.includes(mac));
  }

  passes(mac: string): boolean {
    return this.#gates
      .filter(({ macs }) => macs.includes(mac))
      .every(({ ticket = -1 }) => this.#clock.nowMs() < (this.#expiresMs.get(ticket) ?? -Infinity));
  }

  uptimeMs(): number {
    return this.#clock.nowMs();
  }

  readTickets(): Promise<ReadonlyMap<string, number>> {
    const tickets = new Map<string, number>();
    for (const { leaseId, ticket } of this.#gates)
      if (ticket !== undefined) tickets.set(leaseId, ticket);
    return Promise.resolve(tickets);
  }

  write(gates: readonly Gate[], newTicket?: number): Promise<void> {
    this.#gates = gates;
    if (newTicket !== undefined) {
      this.hasReusedTicket ||= this.#expiresMs.has(newTicket);
      this.#expiresMs.set(newTicket, this.#clock.nowMs() + COPY_LEASE.durationMs);
    }
    this.onChange();
    return Promise.resolve();
  }
}
