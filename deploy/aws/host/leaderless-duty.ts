/**
 * Keeps instances with volumes while the cluster has no leader. Their hooks would otherwise time out just
 * when several hosts have failed, and the survivors may lack the last writes.
 */
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Cluster } from "./cluster.js";
import { planWithoutLeader } from "./core/leaving-hosts.js";
import { troubledHosts, TroubleTimer } from "./core/situation.js";
import type { InstanceGroups } from "./instance-groups.js";

export interface LeaderlessDutyOptions {
  readonly cluster: Cluster;
  readonly groups: InstanceGroups;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class LeaderlessDuty {
  readonly #options: LeaderlessDutyOptions;
  #timer = new TroubleTimer();
  /** The hosts that had volumes or directories when the API last answered. It answers nothing without a leader. */
  #hostsWithVolumes: readonly string[] = [];

  constructor(options: LeaderlessDutyOptions) {
    this.#options = options;
  }

  /** Executes one round. Every manager does so, and their requests may repeat each other. */
  async attend(): Promise<void> {
    try {
      this.#hostsWithVolumes = await this.#options.cluster.hostsWithData();
      this.#timer = new TroubleTimer();
    } catch (error) {
      // A daemon that is away cannot say whether there is a leader. Keeping an instance loses nothing.
      if (this.#hostsWithVolumes.length > 0) await this.#keepInstances(error);
    }
  }

  async #keepInstances(error: unknown): Promise<void> {
    const { clock, groups, logger } = this.#options;
    const fleet = await groups.list();
    const waitedMs = this.#timer.observe(troubledHosts({ ...fleet, nodes: [] }), clock.nowMs());
    for (const { instance, kind, reason } of planWithoutLeader(
      fleet,
      this.#hostsWithVolumes,
      waitedMs,
    )) {
      await groups[kind](instance);
      logger.warn(
        { instance: instance.id, step: kind, reason, error },
        "an instance is kept with its volumes",
      );
    }
  }
}
