/**
 * Connects a client to a command in a container, so that the client knows whether it has all output. In Docker's
 * protocol, a cut connection ends like a complete one. Here the output is in frames, and an empty one marks its end.
 *
 * Docker discards the output that it could not pass on within two seconds of the command's exit. So a slow client
 * holds the output up only while the engine confirms that the command runs. Otherwise the relay reads ahead.
 */
import { type Duplex, finished, PassThrough, Writable } from "node:stream";

import { pause } from "./async/signals.js";
import { frameHeader } from "./docker-api/stream-frame.js";
import type { Clock } from "./ports/clock.js";

/**
 * The relay reads ahead up to this size, which is several times what Docker buffers for a command.
 */
export const READ_AHEAD_BYTES = 16 * 2 ** 20;
/**
 * The period of the checks and the limit for an answer add up to well under Docker's two seconds,
 * during which the engine may not answer.
 */
const CHECK_PERIOD_MS = 250;
const ANSWER_LIMIT_MS = 500;
/** The engine reports the end of a command a moment after the end of its output. */
const END_ATTEMPTS = 20;
const END_DELAY_MS = 50;

export type CommandState = "running" | "ended" | "unknown";

export interface CommandRelayOptions {
  readonly client: Duplex;
  readonly engine: Duplex;
  readonly clock: Clock;
  readonly readState: () => Promise<CommandState>;
}

export class CommandRelay {
  readonly #options: CommandRelayOptions;
  readonly #output = new PassThrough();
  readonly #outputEnded = new AbortController();
  /**
   * - `paced`: the relay reads from the engine only as fast as the client reads.
   * - `ahead`: the command may have ended, so the relay buffers what the client has not read.
   * - `overrun`: reading ahead has reached its limit, so Docker may have discarded output.
   */
  #mode: "paced" | "ahead" | "overrun" = "paced";
  #hasInput = false;

  constructor(options: CommandRelayOptions) {
    this.#options = options;
  }

  async run(): Promise<void> {
    const { client, engine } = this.#options;
    client.on("close", () => engine.destroy()).pipe(this.#input());
    this.#output.on("drain", () => engine.resume()).pipe(client);
    engine.on("data", (chunk: Buffer) => this.#pass(chunk));
    void this.#watch();
    const failure = await new Promise((resolve) => finished(engine, { writable: false }, resolve));
    this.#outputEnded.abort();
    // A command that ends with unread input breaks the connection after its output.
    const isRead = failure === undefined || (this.#hasInput && engine.readableLength === 0);
    engine.destroy();
    // The output also ends when the engine stops.
    if (isRead && this.#mode !== "overrun" && (await this.#hasEnded()))
      this.#output.write(frameHeader("stdout", 0));
    this.#output.end();
  }

  /**
   * Passes the client's input on, and discards what the engine does not take. It calls `_write`, because a failure
   * of `write` would destroy the socket with its unread output.
   */
  #input(): Writable {
    const { client, engine } = this.#options;
    const input = new Writable({
      write: (chunk: Buffer, encoding, done) => {
        this.#hasInput = true;
        engine._write(chunk, encoding, () => done());
      },
    });
    engine.on("close", () => client.unpipe(input).resume());
    return input.on("finish", () => engine.end());
  }

  #pass(chunk: Buffer): void {
    if (this.#output.write(Buffer.concat([frameHeader("stdout", chunk.length), chunk]))) return;
    if (this.#mode === "ahead" && this.#output.writableLength >= READ_AHEAD_BYTES)
      this.#mode = "overrun";
    if (this.#mode !== "ahead") this.#options.engine.pause();
  }

  async #watch(): Promise<void> {
    const { clock, engine, readState } = this.#options;
    const { signal } = this.#outputEnded;
    for (;;) {
      await pause(clock, CHECK_PERIOD_MS, signal);
      if (signal.aborted) return;
      if (this.#mode === "paced" && !engine.isPaused()) continue;
      const timer = clock.after(ANSWER_LIMIT_MS, () => this.#readAhead());
      if ((await readState()) === "running") this.#mode = "paced";
      else this.#readAhead();
      timer.cancel();
    }
  }

  #readAhead(): void {
    if (this.#mode !== "paced") return;
    this.#mode = this.#output.writableLength < READ_AHEAD_BYTES ? "ahead" : "overrun";
    if (this.#mode === "ahead") this.#options.engine.resume();
  }

  async #hasEnded(): Promise<boolean> {
    const { client, clock, readState } = this.#options;
    for (let attempt = 0; attempt < END_ATTEMPTS && !client.destroyed; attempt++) {
      const state = await readState();
      if (state !== "running") return state === "ended";
      await new Promise<void>((resolve) => clock.after(END_DELAY_MS, resolve));
    }
    return false;
  }
}
