/**
 * Pings the engine over a connection that stays open. Node's HTTP client does much work per
 * request, and an idle host does little else. Only the usual answer is recognised here: after anything
 * else an ordinary request decides, and names the cause.
 */
import { connect, type Socket } from "node:net";

import type { EngineClient } from "../../../shared/engine/engine-client.js";

/** The answer to `HEAD` has no body. */
const REQUEST = "HEAD /_ping HTTP/1.1\r\nHost: localhost\r\n\r\n";
const USUAL_ANSWER = /^HTTP\/1\.1 200 .*\r\n\r\n$/s;

export class EnginePinger {
  readonly #client: EngineClient;
  readonly #socketPath: string;
  #connection: { readonly socket: Socket; readonly signal: AbortSignal } | undefined;

  constructor(client: EngineClient, socketPath: string) {
    this.#client = client;
    this.#socketPath = socketPath;
  }

  /**
   * Only one ping may run at a time. It has no deadline.
   * @param signal also closes the connection, which is reused while the signal stays the same
   * @throws EngineUnavailableError, EngineResponseError, or the signal's reason
   */
  async ping(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const socket = this.#socketFor(signal);
    if (USUAL_ANSWER.test(await askOn(socket))) return;
    socket.destroy();
    await this.#client.request({ method: "GET", path: "/_ping" }, signal);
  }

  #socketFor(signal: AbortSignal): Socket {
    const open = this.#connection;
    if (open?.signal === signal && open.socket.writable) return open.socket;
    open?.socket.destroy();
    const socket = connect({ path: this.#socketPath, signal });
    socket.on("error", () => undefined); // `close` follows
    this.#connection = { socket, signal };
    return socket;
  }
}

/** @returns the first bytes of the answer; empty if the connection closes before */
function askOn(socket: Socket): Promise<string> {
  return new Promise((resolve) => {
    const settle = (answer: string): void => {
      socket.off("data", onData).off("close", onClose);
      resolve(answer);
    };
    const onData = (chunk: Buffer): void => settle(chunk.toString("latin1"));
    const onClose = (): void => settle("");
    socket.on("data", onData).on("close", onClose).write(REQUEST);
  });
}
