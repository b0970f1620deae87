/**
 * What the leader does with AWS (`skep-aws run`, on every manager): drains hosts before their instance
 * is terminated, replaces failed ones, renews logins to ECR, and sets up backups. Each duty compares the
 * present state with the wanted one, so that nothing is lost when the leader changes.
 */
import { ECRClient, GetAuthorizationTokenCommand } from "@aws-sdk/client-ecr";

import { pause } from "../../../shared/async/signals.js";
import { HOUR_MS } from "../../../shared/core/time.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { AwsAccess } from "./aws-access.js";
import type { Backups } from "./backups.js";
import type { Cluster } from "./cluster.js";
import { FleetDuty } from "./fleet-duty.js";
import type { InstanceGroups } from "./instance-groups.js";
import { LeaderlessDuty } from "./leaderless-duty.js";
import type { Settings } from "./settings.js";

/** This period is short compared to the time that an instance needs to start. */
const FLEET_PERIOD_MS = 10_000;
/** While a host is leaving, each step follows soon after the last. */
const LEAVING_PERIOD_MS = 2_000;
/** This period is short compared to the timeout of the lifecycle hook. */
const LEADERLESS_PERIOD_MS = 60_000;
const ROUTER_PERIOD_MS = 60_000;
const REGISTRY_PERIOD_MS = 60_000;
/** A login is renewed after half of its token's validity, so that there is time for retries. */
const LOGIN_AGE_MS = 6 * HOUR_MS;
const BACKUP_PERIOD_MS = 10 * 60_000;

export interface LeaderDutiesOptions {
  readonly settings: Settings;
  readonly access: AwsAccess;
  readonly cluster: Cluster;
  readonly groups: InstanceGroups;
  /** This is absent if the settings name no bucket. */
  readonly backups?: Backups;
  /** The ranges of the load balancer in front of the routers. */
  readonly trustedProxies: readonly string[];
  readonly instanceId: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class LeaderDuties {
  readonly #options: LeaderDutiesOptions;
  readonly #ecr: ECRClient;
  readonly #fleet: FleetDuty;

  constructor(options: LeaderDutiesOptions) {
    this.#options = options;
    this.#ecr = new ECRClient(options.access);
    this.#fleet = new FleetDuty(options);
  }

  /**
   * Runs each duty in its own loop, since a backup may take longer than the time that a host has to
   * leave.
   */
  async run(signal: AbortSignal): Promise<void> {
    await Promise.all([
      this.#repeat("drain hosts", () => this.#attendFleet(), signal),
      this.#repeat("renew logins", () => this.#renewLogins(), signal),
      this.#repeat("back up", () => this.#backUp(), signal),
      this.#repeat("trust the load balancer", () => this.#trustLoadBalancer(), signal),
      this.#standInForLeader(signal),
    ]);
  }

  async #standInForLeader(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    const duty = new LeaderlessDuty(this.#options);
    while (!signal.aborted) {
      await duty.attend().catch((error: unknown) => {
        logger.warn({ duty: "keep instances", error }, "failed; retrying");
      });
      await pause(clock, LEADERLESS_PERIOD_MS, signal);
    }
  }

  /** @param act returns the time until the next call; a failure is logged, and the duty goes on */
  async #repeat(duty: string, act: () => Promise<number>, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    let problem = "";
    while (!signal.aborted) {
      const { delayMs, reason } = await this.#attempt(act);
      if (reason !== "" && reason !== problem) logger.warn({ duty, reason }, "failed; retrying");
      problem = reason;
      await pause(clock, delayMs, signal);
    }
  }

  async #attempt(
    act: () => Promise<number>,
  ): Promise<{ readonly delayMs: number; readonly reason: string }> {
    try {
      const leads = await this.#options.cluster.leads();
      if (!leads) this.#fleet.forget();
      return { delayMs: leads ? await act() : FLEET_PERIOD_MS, reason: "" };
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      return { delayMs: FLEET_PERIOD_MS, reason };
    }
  }

  async #attendFleet(): Promise<number> {
    return (await this.#fleet.attend()) === "busy" ? LEAVING_PERIOD_MS : FLEET_PERIOD_MS;
  }

  async #trustLoadBalancer(): Promise<number> {
    const { cluster, trustedProxies } = this.#options;
    await cluster.trustProxiesByDefault(trustedProxies);
    return ROUTER_PERIOD_MS;
  }

  async #renewLogins(): Promise<number> {
    const { clock, cluster, logger, settings } = this.#options;
    const logins = await cluster.registryLogins();
    const renewedAt = new Map(logins.map((login) => [login.Server, Date.parse(login.UpdatedAt)]));
    const due = settings.ecrRegistries.filter(
      (registry) => clock.wallMs() - (renewedAt.get(registry) ?? 0) > LOGIN_AGE_MS,
    );
    if (due.length === 0) return REGISTRY_PERIOD_MS;
    const [username = "", password = ""] = (await this.#ecrToken()).split(":");
    for (const registry of due) {
      await cluster.logIn(registry, username, password);
      logger.info({ registry }, "renewed the login");
    }
    return REGISTRY_PERIOD_MS;
  }

  /**
   * Returns `USER:PASSWORD`, which is valid for 12 hours and for every registry that the role may
   * read.
   */
  async #ecrToken(): Promise<string> {
    const { authorizationData } = await this.#ecr.send(new GetAuthorizationTokenCommand({}));
    const token = authorizationData?.[0]?.authorizationToken;
    if (token === undefined) throw new UnavailableError("ECR has returned no token");
    return Buffer.from(token, "base64").toString();
  }

  async #backUp(): Promise<number> {
    const { backups, logger, settings } = this.#options;
    const { backupBucket: bucket } = settings;
    if (backups === undefined || bucket === undefined) return BACKUP_PERIOD_MS;
    // The file is first: a set-up may fail, or wait for as long as an earlier release is among the managers.
    if (await backups.writeFileIfDue(bucket)) logger.info({ bucket }, "wrote the state to a file");
    if (await backups.setUpIfDue(bucket)) logger.info({ bucket }, "set up the repository");
    return BACKUP_PERIOD_MS;
  }
}
