/**
 * Reports to systemd that this daemon is ready, and then, for its watchdog, that it is alive
 * (sd_notify(3)). Does nothing when another program started the daemon.
 *
 * Node has no unix datagram sockets, so systemd-notify(1) sends the messages; the unit needs
 * `NotifyAccess=all` for that.
 */
import { execFile } from "node:child_process";

import { pause } from "../../shared/async/signals.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";

export interface ServiceNotifierOptions {
  /** The variables of systemd are removed: they are not meant for programs that skepd starts. */
  readonly env: NodeJS.ProcessEnv;
  readonly clock: Clock;
  readonly logger: Logger;
}

const US_PER_MS = 1000;
/** Several messages are sent in each watchdog period, so that one of them may be late. */
const MESSAGES_PER_PERIOD = 3;
/** After a check that has timed out, only a third of the watchdog period is left for the next ones. */
const RETRIES_PER_PERIOD = 30;

export class ServiceNotifier {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #path: string | undefined;
  readonly #socket: string | undefined;
  /** This is 0 if systemd has no watchdog for the service. */
  readonly #watchdogMs: number;

  constructor({ env, clock, logger }: ServiceNotifierOptions) {
    this.#clock = clock;
    this.#logger = logger;
    this.#path = env["PATH"];
    this.#socket = env["NOTIFY_SOCKET"];
    this.#watchdogMs = Number(env["WATCHDOG_USEC"] ?? 0) / US_PER_MS;
    for (const name of ["NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"])
      Reflect.deleteProperty(env, name);
  }

  /**
   * To be called once the API responds. Then runs until `signal` aborts.
   * @param isAlive gets the time for its answer; systemd restarts the daemon if it resolves to
   * `false` for a whole watchdog period
   */
  async run(isAlive: (limitMs: number) => Promise<boolean>, signal: AbortSignal): Promise<void> {
    if (this.#socket === undefined) return;
    await this.#send("READY=1");
    if (this.#watchdogMs === 0) return;
    const periodMs = this.#watchdogMs / MESSAGES_PER_PERIOD;
    while (!signal.aborted) {
      if (await isAlive(periodMs)) {
        await this.#send("WATCHDOG=1");
        await pause(this.#clock, periodMs, signal);
      } else {
        this.#logger.warn({}, "skepd does not respond to itself; no message to the watchdog");
        await pause(this.#clock, this.#watchdogMs / RETRIES_PER_PERIOD, signal);
      }
    }
  }

  #send(message: string): Promise<void> {
    const env = { PATH: this.#path, NOTIFY_SOCKET: this.#socket };
    return new Promise((resolve) => {
      execFile("systemd-notify", [message], { env }, (error) => {
        if (error !== null) this.#logger.error({ error, message }, "systemd cannot be notified");
        resolve();
      });
    });
  }
}
