/** Writes log lines to an HTTP response, no faster than the client reads them. */
import type { ServerResponse } from "node:http";

import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import type { LogLine, LogOptions } from "../../../shared/model/task-log.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { LogOrigin, LogOutput } from "../../dispatcher/node-access/logs/node-log-reader.js";
import { formatError, formatLines, type LogFormat } from "./log-format.js";

/** The list of reasons is cut, because a pattern that is too slow fails for each of thousands of tasks. */
const REASONS_SHOWN = 10;

export interface LogResponseOptions {
  readonly format: LogFormat;
  readonly options: LogOptions;
  readonly clock: Clock;
}

export class LogResponse implements LogOutput {
  readonly #response: ServerResponse;
  readonly #format: LogFormat;
  readonly #options: LogOptions;
  readonly #clock: Clock;
  readonly #missing = new Set<string>();
  /** Pending while the client has unread lines. */
  #drained: Promise<void> | undefined;

  constructor(response: ServerResponse, { format, options, clock }: LogResponseOptions) {
    this.#response = response;
    this.#format = format;
    this.#options = options;
    this.#clock = clock;
  }

  async write(origin: LogOrigin, lines: readonly LogLine[]): Promise<void> {
    await this.#send(formatLines(origin, lines, this.#format));
  }

  /**
   * Docker's client stops at an error, so errors come last. With `--follow` it would never see them, and gets
   * a line on standard error instead.
   */
  async reportMissing(origin: LogOrigin, reason: string): Promise<void> {
    if (this.#options.follow) await this.#warn(origin, reason);
    else this.#missing.add(reason);
  }

  /** Warns that a node was not searched. That is no error, because the node may never have run the service. */
  async reportUnsearched(nodeId: NodeId, reason: string): Promise<void> {
    const origin = { nodeId, taskId: "" as TaskId };
    await this.#warn(origin, `logs of earlier tasks may be missing, because ${reason}`);
  }

  end(): void {
    if (this.#missing.size > 0) {
      const reasons = [...this.#missing].slice(0, REASONS_SHOWN);
      if (this.#missing.size > REASONS_SHOWN)
        reasons.push(`and ${this.#missing.size - REASONS_SHOWN} more`);
      // Docker's message, with its prefix for errors of the managers.
      const message = `rpc error: code = Unknown desc = warning: incomplete log stream. some logs could not be retrieved for the following reasons: ${reasons.join(", ")}`;
      this.#response.write(formatError(message, this.#format));
    }
    this.#response.end();
  }

  async #warn(origin: LogOrigin, message: string): Promise<void> {
    if (!this.#options.streams.includes("stderr")) return;
    const time = new Date(this.#clock.wallMs()).toISOString().replace("Z", "000000Z");
    const text = Buffer.from(`warning: ${message}\n`);
    await this.write(origin, [{ stream: "stderr", time, attributes: "", text }]);
  }

  async #send(data: Buffer): Promise<void> {
    while (this.#drained !== undefined) await this.#drained;
    const response = this.#response;
    if (response.destroyed || response.write(data)) return;
    this.#drained = new Promise<void>((resolve) => {
      const wake = (): void => {
        response.off("drain", wake).off("close", wake);
        this.#drained = undefined;
        resolve();
      };
      response.once("drain", wake).once("close", wake);
    });
    await this.#drained;
  }
}
