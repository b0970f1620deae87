/**
 * Isolates this host for a drill when a manager asks for it. The kernel ends the isolation; this
 * class only removes the table afterwards, which has no effect by then.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { networkInterfaces } from "node:os";
import { json } from "node:stream/consumers";

import { whenAborted } from "../../shared/async/signals.js";
import { NS_PER_MS } from "../../shared/core/time.js";
import { type IsolationRequest, NODE_ISOLATION_PATH } from "../../shared/docker-api/drill.js";
import { sendJson } from "../../shared/http-proxy.js";
import { ISOLATION_DELAY_MS, ISOLATION_MS } from "../../shared/model/isolation.js";
import type { Clock, Timer } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Kernel } from "../network/kernel/kernel.js";
import { isolationRules, REMOVE_ISOLATION } from "./core/isolation-rules.js";

export interface IsolatorOptions {
  /** Undefined where Skep does not configure the host's network. */
  readonly kernel: Pick<Kernel, "runOrThrow"> | undefined;
  /** The port at which other nodes reach this one. */
  readonly probePort: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class Isolator {
  readonly #options: IsolatorOptions;
  #removal: Timer | undefined;

  constructor(options: IsolatorOptions) {
    this.#options = options;
  }

  /** Any other path than `NODE_ISOLATION_PATH` only checks the request. */
  handle(request: IncomingMessage, response: ServerResponse): void {
    const mode = request.url === NODE_ISOLATION_PATH ? "apply" : "check";
    json(request)
      .then((body) => this.#isolate(body as IsolationRequest, mode))
      .catch((error: unknown) => {
        this.#options.logger.warn({ error }, "cannot isolate this host");
        return (error as Error).message;
      })
      .then((refusal) => sendJson(response, 200, { Refusal: refusal }))
      .catch((error: unknown) => response.destroy(error as Error));
  }

  /** Resolves when `signal` aborts. An isolation goes on until its time is over. */
  async run(signal: AbortSignal): Promise<void> {
    await whenAborted(signal);
    this.#removal?.cancel();
  }

  /** @returns the reason for a refusal */
  async #isolate(
    { Duration, KeepPorts = [] }: IsolationRequest,
    mode: "apply" | "check",
  ): Promise<string | undefined> {
    const { clock, kernel, logger, probePort } = this.#options;
    if (kernel === undefined) return "a live drill needs Docker, root and nftables on that host";
    if (KeepPorts.includes(probePort))
      return `the nodes talk to each other on port ${probePort}, so it cannot stay open`;
    const durationMs = Math.min(Duration / NS_PER_MS, ISOLATION_MS.max);
    const input = isolationRules(durationMs, KeepPorts, Object.keys(networkInterfaces()));
    if (mode === "check") {
      await kernel.runOrThrow(["nft", "--check", "-f", "-"], { input });
      return undefined;
    }
    await kernel.runOrThrow(["nft", "-f", "-"], { input });
    logger.warn({ durationMs }, "isolating this host for a drill");
    this.#removal?.cancel();
    this.#removal = clock.after(ISOLATION_DELAY_MS + durationMs, () => {
      kernel.runOrThrow(["nft", "-f", "-"], { input: REMOVE_ISOLATION }).then(
        () => logger.info({}, "the drill is over"),
        (error: unknown) => logger.warn({ error }, "cannot remove the table of the drill"),
      );
    });
    return undefined;
  }
}
