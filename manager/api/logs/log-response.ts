/** Writes log lines to an HTTP response, no faster than the client reads them. */
import type { ServerResponse } from "node:http";

import type { LogLine, LogOptions } from "../../../shared/model/task-log.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { LogOrigin, LogOutput } from "../../node-access/logs/node-log-reader.js";
import { formatError, formatLines, type LogFormat } from "./log-format.js";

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
  readonly #missing: string[] = [];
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
   * Docker's client stops at an error, so errors come last. A follower would never see them, and gets
   * a line on standard error instead.
   */
  async reportMissing(origin: LogOrigin, reason: string): Promise<void> {
    const { follow, streams } = this.#options;
    if (!follow) this.#missing.push(reason);
    else if (streams.includes("stderr")) {
      const time = new Date(this.#clock.wallMs()).toISOString().replace("Z", "000000Z");
      const text = Buffer.from(`warning: ${reason}\n`);
      await this.write(origin, [{ stream: "stderr", time, attributes: "", text }]);
    }
  }

  end(): void {
    if (this.#missing.length > 0) {
      // Docker's message, with its prefix for errors of the managers.
      const message = `rpc error: code = Unknown desc = warning: incomplete log stream. some logs could not be retrieved for the following reasons: ${this.#missing.join(", ")}`;
      this.#response.write(formatError(message, this.#format));
    }
    this.#response.end();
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
