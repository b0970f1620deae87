/**
 * The requests that the routers have counted for services whose update holds at canaries. Only the
 * leader has them, in memory: the counts are cumulative, so the routers' next reports fill the
 * table of a new leader.
 */
import type { NodeId, ServiceId } from "../../../shared/model/ids.js";
import type { RevisionTraffic } from "../../../shared/model/traffic.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { type Reports, type ServiceTraffic, sumTraffic } from "./core/sum-traffic.js";

/**
 * Errors that begin late in a long hold would vanish in the total, so this period is judged too.
 */
const RECENT_MS = 60_000;
const SAMPLE_PERIOD_MS = 10_000;

export class TrafficTable {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #reports = new Map<NodeId, readonly RevisionTraffic[]>();
  /** Earlier contents of the table, oldest first. */
  #samples: readonly { readonly atMs: number; readonly reports: Reports }[] = [];

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /** Replaces the router's earlier report. Its counts begin at zero again when it restarts. */
  report(nodeId: NodeId, traffic: readonly RevisionTraffic[]): void {
    const atMs = this.#clock.nowMs();
    if (atMs - (this.#samples.at(-1)?.atMs ?? -Infinity) >= SAMPLE_PERIOD_MS)
      this.#samples = [...this.#recentSamples(), { atMs, reports: new Map(this.#reports) }];
    if (traffic.length === 0) this.#reports.delete(nodeId);
    else this.#reports.set(nodeId, traffic);
  }

  of(serviceId: ServiceId): ServiceTraffic {
    const earlier = this.#recentSamples()[0]?.reports ?? this.#reports;
    return sumTraffic(serviceId, this.#reports, earlier);
  }

  /** Drops the counts of a hold that has ended. A router that is down would never replace them. */
  forget(serviceId: ServiceId): void {
    for (const [nodeId, traffic] of this.#reports) {
      const others = traffic.filter((counted) => counted.serviceId !== serviceId);
      this.#reports.set(nodeId, others);
    }
  }

  #recentSamples(): readonly { readonly atMs: number; readonly reports: Reports }[] {
    return this.#samples.filter(({ atMs }) => this.#clock.nowMs() - atMs <= RECENT_MS);
  }
}
