/**
 * Monitors the host's engine and forwards its task events. An engine that stops breaks its event
 * stream; one that hangs fails to answer a ping. While it is away, the state of its tasks is
 * unknown.
 */
import { setMaxListeners } from "node:events";

import { GrowingTimeout } from "../../shared/async/growing-timeout.js";
import { retry } from "../../shared/async/retry.js";
import { childController } from "../../shared/async/signals.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import { isBug } from "../../shared/errors/bugs.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import type { EngineHealth } from "../../shared/model/engine-health.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import type { Engine } from "../engine/engine.js";

/** Limit of the delay between attempts to reconnect. The engine is local: polling it is cheap. */
const RETRY_MS = 500;
/** Interval of the pings that detect an engine that hangs. */
const PING_PERIOD_MS = 2_000;
/**
 * An engine that is busy with many containers answers within about a second. The limit stays below
 * the time after which the daemon considers this loop to hang.
 */
const PING_TIMEOUT = { firstMs: 3_000, limitMs: 12_000 };

export interface EngineMonitorOptions {
  readonly engine: Engine;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The engine is available, possibly after an outage: all tasks must be inspected. */
  readonly resync: (signal: AbortSignal) => Promise<void>;
  readonly taskChanged: (taskId: TaskId) => void;
  readonly onHealth: (health: EngineHealth) => void;
}

export class EngineMonitor {
  readonly #options: EngineMonitorOptions;
  #hasResult = false;
  readonly #results = new Wakeup();
  readonly #pingTimeout = new GrowingTimeout(PING_TIMEOUT);
  #lastCheckMs: number;
  #health: EngineHealth = { kind: "away", reason: "no response since the agent started" };

  constructor(options: EngineMonitorOptions) {
    this.#options = options;
    this.#lastCheckMs = options.clock.nowMs();
  }

  get health(): EngineHealth {
    return this.#health;
  }

  /** Time since the engine was last checked, whatever the result. Grows only if the loop hangs. */
  get checkAgeMs(): number {
    return this.#options.clock.nowMs() - this.#lastCheckMs;
  }

  /** Resolves once the engine has answered or failed for the first time, or after `limitMs`. */
  async waitForFirstResult(limitMs: number, signal: AbortSignal): Promise<void> {
    if (!this.#hasResult) await this.#results.waitAtMost(this.#options.clock, limitMs, signal);
    signal.throwIfAborted();
  }

  /** @throws the signal's reason once it is aborted, or a bug. */
  async run(signal: AbortSignal): Promise<never> {
    const { clock, random } = this.#options;
    const onFailure = (cause: unknown): void => {
      if (isBug(cause)) throw cause;
      this.#lastCheckMs = clock.nowMs();
      this.#setHealth({ kind: "away", reason: describeFailure(cause as Error) });
    };
    const options = { clock, random, firstMs: RETRY_MS, limitMs: RETRY_MS, onFailure };
    return await retry(() => this.#forwardEvents(signal), options, signal);
  }

  /** Forwards events. @throws when the engine becomes unavailable */
  async #forwardEvents(signal: AbortSignal): Promise<never> {
    const { engine, taskChanged, resync } = this.#options;
    using silent = childController(signal);
    setMaxListeners(0, silent.signal);
    const pings = this.#pingPeriodically(silent);
    try {
      for await (const event of engine.events(silent.signal)) {
        if (event.kind === "task") {
          taskChanged(event.taskId);
          continue;
        }
        await resync(silent.signal);
        this.#setHealth({ kind: "answers" });
      }
      silent.signal.throwIfAborted();
      throw new EngineUnavailableError("the engine ended its event stream");
    } finally {
      silent.abort(new Error("reconnecting to the engine"));
      await pings;
    }
  }

  /** Aborts `silent` if the engine does not answer; ends once that is aborted. */
  async #pingPeriodically(silent: AbortController): Promise<void> {
    const { clock, engine } = this.#options;
    const { signal } = silent;
    const timeOut = (): void => {
      this.#pingTimeout.grow();
      // The text is always the same, because each new reason is logged and sent to the managers.
      const reason = `the engine did not answer within ${PING_TIMEOUT.firstMs} ms`;
      silent.abort(new EngineUnavailableError(reason));
    };
    try {
      for (;;) {
        // An engine that has recovered gets its short timeout back at once.
        if (this.#pingTimeout.ms === PING_TIMEOUT.firstMs)
          await clock.sleep(PING_PERIOD_MS, signal);
        const sentMs = clock.nowMs();
        const timer = clock.after(this.#pingTimeout.ms, timeOut);
        await engine.ping(signal).finally(() => timer.cancel());
        this.#lastCheckMs = clock.nowMs();
        this.#pingTimeout.succeeded(this.#lastCheckMs - sentMs);
      }
    } catch (cause) {
      silent.abort(cause);
    }
  }

  #setHealth(health: EngineHealth): void {
    const { logger, onHealth } = this.#options;
    const before = this.#health;
    this.#health = health;
    this.#hasResult = true;
    this.#results.wake();
    if (health.kind === "answers") {
      if (before.kind === "answers") return;
      logger.info({}, "engine available");
    } else if (before.kind === "answers" || before.reason !== health.reason) {
      logger.warn({ reason: health.reason }, "engine unavailable, its tasks are left as they are");
    } else {
      return;
    }
    onHealth(health);
  }
}

/** A system error of `skepd` must not read as a fault of the engine. */
function describeFailure(error: Error): string {
  if (error instanceof ClusterError) return error.message;
  return `skepd itself failed while it checked the engine: ${error.message}`;
}
