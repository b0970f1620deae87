/**
 * Whether this host should get visitors. All its Caddies give the same answer, because they share the
 * ports. The state of applications plays no part: it is the same for all routers.
 */
import { Limiter } from "../../shared/async/limiter.js";
import { runConcurrently } from "../../shared/async/run-concurrently.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { RouteTable } from "../../shared/model/route-table.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { HealthFiles } from "./health-files.js";
import { PartitionWatch, type PartitionWatchOptions } from "./partition-watch.js";

type Files = Pick<HealthFiles, "drainDelayMs" | "markHealthy" | "markUnhealthy">;

export interface RouterHealthOptions extends Omit<
  PartitionWatchOptions,
  "hasRouter" | "onVerdict"
> {
  readonly caddies: ReadonlyMap<TaskId, { readonly health: Files }>;
  /**
   * Whether the task must stop while the router's service remains. The service goes with the last
   * route, and then there are no visitors to drain.
   */
  readonly isRetired: (taskId: TaskId) => boolean;
  readonly onChange: () => void;
  readonly logger: Logger;
}

/**
 * The marker of an unhealthy router outlasts a restart of `skepd`, and in a shutdown the time
 * between the end of `skepd` and the end of the engine.
 */
const MARKER_LIFETIME_MS = MINUTE_MS;
const REFRESH_MS = 1_000;
/**
 * After a partition, the router waits this long for the new state of the networks, because tasks
 * may have moved. If none arrives, there is no leader.
 */
const CATCH_UP_MS = 5_000;
/** systemd kills a daemon that has not stopped after the `TimeoutStopSec` of its unit. */
const DEPARTURE_LIMIT_MS = MINUTE_MS;
const POLL_MS = 250;
const NEVER = new AbortController().signal;

export class RouterHealth {
  readonly partition: PartitionWatch;
  readonly #options: RouterHealthOptions;
  readonly #writes = new Limiter(1);
  readonly #wakeup = new Wakeup();
  /** The Caddies that serve only until their drain delay ends, each with the time at which it began. */
  readonly #leaving = new Map<TaskId, number>();
  /** When the host shuts down or leaves, no delay lasts beyond this time. */
  #departureMs = Infinity;
  /** Until the first verdict, the marker of an earlier `skepd` stays. */
  #hasVerdict = false;
  /** Why the host is cut off from the cluster; undefined if it is not. */
  #cutOff: string | undefined;
  /**
   * The state of the networks in the kernel. `inherited` is whatever an earlier `skepd` has left.
   */
  #networks: "current" | "inherited" | "missing" | "outdated" = "inherited";
  #isWithdrawn = false;
  #catchUpEndMs = 0;
  #reason = "";

  constructor(options: RouterHealthOptions) {
    this.#options = options;
    this.partition = new PartitionWatch({
      ...options,
      hasRouter: () => options.caddies.size > 0,
      onVerdict: (reason) => this.#setVerdict(reason),
    });
  }

  /** Why the router is unhealthy; empty if it is not. */
  get reason(): string {
    return this.#reason;
  }

  async run(signal: AbortSignal): Promise<void> {
    await runConcurrently(signal, [
      (until) => this.partition.run(until),
      (until) => this.#refresh(until),
    ]);
  }

  /** Call this when a network state from the leader is in the kernel. */
  networksApplied(): void {
    if (this.#networks === "current") return;
    this.#networks = "current";
    void this.#publish();
  }

  followTable({ withdrawnRouters = [] }: Pick<RouteTable, "withdrawnRouters">): void {
    const isWithdrawn = withdrawnRouters.includes(this.#options.nodeId);
    if (isWithdrawn === this.#isWithdrawn) return;
    this.#isWithdrawn = isWithdrawn;
    void this.#publish();
  }

  /**
   * Call this when a Caddy is about to be created. After a reboot, the kernel has no networks yet.
   */
  preparing(): void {
    if (this.#networks === "inherited" && this.#options.caddies.size === 0)
      this.#networks = "missing";
  }

  async caddiesChanged(): Promise<void> {
    for (const taskId of this.#leaving.keys())
      if (!this.#options.caddies.has(taskId)) this.#leaving.delete(taskId);
    this.partition.check();
    await this.#publish();
  }

  /** Resolves when the task may stop. @throws the signal's reason */
  async beforeStop(taskId: TaskId, signal: AbortSignal): Promise<void> {
    if (!this.#options.caddies.has(taskId)) return;
    const isNeeded = async (): Promise<boolean> =>
      this.#options.isRetired(taskId) && !(await this.#hasSuccessor(taskId));
    await this.#drain(taskId, isNeeded, signal);
  }

  /** Resolves when the host may shut down or leave the cluster. */
  async beforeDeparture(): Promise<void> {
    const { caddies, clock } = this.#options;
    this.#departureMs = clock.nowMs() + DEPARTURE_LIMIT_MS;
    const isNeeded = (): Promise<boolean> => Promise.resolve(true);
    await Promise.all([...caddies.keys()].map((taskId) => this.#drain(taskId, isNeeded, NEVER)));
  }

  /** The delay is read again and again, so that an administrator can shorten it. */
  async #drain(
    taskId: TaskId,
    isNeeded: () => Promise<boolean>,
    signal: AbortSignal,
  ): Promise<void> {
    const { caddies, clock } = this.#options;
    const startMs = this.#leaving.get(taskId) ?? clock.nowMs();
    while (await isNeeded()) {
      const delayMs = (await caddies.get(taskId)?.health.drainDelayMs()) ?? 0;
      if (clock.nowMs() >= Math.min(startMs + delayMs, this.#departureMs)) return;
      this.#leaving.set(taskId, startMs);
      await this.#publish();
      await clock.sleep(POLL_MS, signal);
    }
  }

  async #hasSuccessor(taskId: TaskId): Promise<boolean> {
    const { caddies, isRetired } = this.#options;
    for (const [id, { health }] of caddies)
      if (id !== taskId && !isRetired(id) && (await health.drainDelayMs()) !== undefined)
        return true;
    return false;
  }

  #setVerdict(cutOff: string | undefined): void {
    if (this.#hasVerdict && cutOff === this.#cutOff) return;
    if (cutOff === undefined) this.#catchUpEndMs = this.#options.clock.nowMs() + CATCH_UP_MS;
    else if (this.#networks !== "missing") this.#networks = "outdated";
    this.#hasVerdict = true;
    this.#cutOff = cutOff;
    void this.#publish();
  }

  #currentReason(): string {
    const { caddies, clock } = this.#options;
    if (caddies.size === 0) return "";
    if ([...caddies.keys()].every((id) => this.#leaving.has(id))) return "it is about to stop";
    if (this.#isWithdrawn) return "the network of its node does not work";
    if (this.#cutOff !== undefined) return this.#cutOff;
    const isBehind = this.#networks === "outdated" && clock.nowMs() < this.#catchUpEndMs;
    if (isBehind || this.#networks === "missing") return "it waits for the state of the networks";
    return "";
  }

  async #refresh(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#reason === "") await this.#wakeup.wait(signal);
      else await this.#wakeup.waitAtMost(this.#options.clock, REFRESH_MS, signal);
      await this.#publish();
    }
  }

  async #publish(): Promise<void> {
    const { caddies, clock, logger, onChange } = this.#options;
    await this.#writes.run(async () => {
      const reason = this.#currentReason();
      for (const { health } of caddies.values())
        try {
          if (reason !== "") await health.markUnhealthy(clock.wallMs() + MARKER_LIFETIME_MS);
          else if (this.#hasVerdict) await health.markHealthy();
        } catch (error) {
          logger.warn({ error }, "cannot set the health of the router");
        }
      if (reason === this.#reason) return;
      this.#reason = reason;
      if (reason !== "") logger.info({ reason }, "the router is unhealthy");
      else if (caddies.size > 0) logger.info({}, "the router is healthy");
      this.#wakeup.wake();
      onChange();
    }, NEVER);
  }
}
