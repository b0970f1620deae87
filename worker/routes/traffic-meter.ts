/** Reads the request logs of this host's Caddies. The counts outlast a reload, and the replacement of a Caddy. */
import { join } from "node:path";

import { Limiter } from "../../shared/async/limiter.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { OverlayNetwork } from "../../shared/model/node-networks.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { REQUEST_LOG } from "./core/caddy-logging.js";
import { type RouteTotal, TrafficCounter } from "./core/traffic-counter.js";
import { RequestLog } from "./request-log.js";

export interface TrafficMeterOptions {
  readonly networks: () => readonly OverlayNetwork[];
  /** Called once a second while the counter has something to report. */
  readonly onTraffic: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

const PERIOD_MS = 1_000;
const NEVER = new AbortController().signal;

export class TrafficMeter {
  readonly counter = new TrafficCounter();
  readonly #options: TrafficMeterOptions;
  readonly #logs = new Map<TaskId, RequestLog>();
  readonly #access = new Limiter(1);
  readonly #wakeup = new Wakeup();

  constructor(options: TrafficMeterOptions) {
    this.#options = options;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, onTraffic } = this.#options;
    while (!signal.aborted) {
      await this.#countAll();
      if (this.counter.hasUnreported) onTraffic();
      if (this.#logs.size === 0) await this.#wakeup.wait(signal);
      else await this.#wakeup.waitAtMost(clock, PERIOD_MS, signal);
    }
    for (const taskId of this.#logs.keys()) await this.unfollow(taskId);
  }

  /** Skips the lines that the log has already, because an earlier `skepd` may have counted them. */
  async follow(taskId: TaskId, folder: string): Promise<void> {
    if (this.#logs.has(taskId)) return;
    const log = new RequestLog(join(folder, REQUEST_LOG));
    this.#logs.set(taskId, log);
    await this.#read(log);
    this.#wakeup.wake();
  }

  /** Counts the remaining lines of a task's log, and closes it. */
  async unfollow(taskId: TaskId): Promise<void> {
    const log = this.#logs.get(taskId);
    if (log === undefined) return;
    this.#logs.delete(taskId);
    await this.#count(log);
    await log.close();
  }

  async readTotals(): Promise<RouteTotal[]> {
    await this.#countAll();
    return this.counter.totals;
  }

  async #countAll(): Promise<void> {
    for (const log of this.#logs.values()) await this.#count(log);
  }

  async #count(log: RequestLog): Promise<void> {
    const lines = await this.#read(log);
    if (lines.length > 0) this.counter.add(lines, this.#options.networks());
  }

  async #read(log: RequestLog): Promise<string[]> {
    try {
      return await this.#access.run(() => log.read(), NEVER);
    } catch (error) {
      this.#options.logger.warn({ error }, "cannot read the router's log of requests");
      return [];
    }
  }
}
