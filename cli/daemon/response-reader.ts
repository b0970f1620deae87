/** Reads the response to a request. Failures become errors with a hint for the user. */
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";

import { ClusterError } from "../../shared/errors/cluster-error.js";
import { ERROR_CODE_HEADER } from "../../shared/errors/status-codes.js";
import { DaemonResponseError, DaemonUnreachableError, TlsError } from "../errors.js";
import type { Endpoint } from "./endpoint.js";

/**
 * Responses of a daemon stay far below this; the limit bounds memory when something else answers.
 */
const RESPONSE_BYTES_MAX = 512 * 2 ** 20;

export class ResponseReader {
  readonly #endpoint: Endpoint;
  readonly #signal: AbortSignal;

  /** @param signal the signal of the request */
  constructor(endpoint: Endpoint, signal: AbortSignal) {
    this.#endpoint = endpoint;
    this.#signal = signal;
  }

  /** @throws DaemonResponseError */
  async checkStatus(response: IncomingMessage): Promise<void> {
    const status = response.statusCode ?? 0;
    if (status >= 200 && status < 300) return;
    const message = errorMessageOf(await this.text(response), response);
    throw new DaemonResponseError(status, message, response.headers[ERROR_CODE_HEADER]);
  }

  async text(response: IncomingMessage): Promise<string> {
    const chunks: Buffer[] = [];
    let size = 0;
    for await (const chunk of this.chunks(response)) {
      size += chunk.length;
      if (size > RESPONSE_BYTES_MAX)
        throw this.explain(new Error(`the response exceeds ${RESPONSE_BYTES_MAX} bytes`));
      chunks.push(chunk);
    }
    return Buffer.concat(chunks).toString("utf8");
  }

  async *chunks(response: IncomingMessage): AsyncIterable<Buffer> {
    try {
      yield* response as AsyncIterable<Buffer>;
    } catch (cause) {
      // The response only says that it was aborted.
      const errored = (response.socket as Socket | null)?.errored;
      throw this.explain(errored instanceof ClusterError ? errored : cause);
    }
  }

  /** The error for a failure of the connection. */
  explain(cause: unknown): Error {
    if (this.#signal.aborted) return this.#signal.reason as Error;
    if (cause instanceof ClusterError) return cause;
    const { address, target } = this.#endpoint;
    if (target.kind === "tls" && cause instanceof Error) return new TlsError(address, cause);
    return new DaemonUnreachableError(address, { cause });
  }
}

/** Docker returns `{"message": …}`; proxies and older engines return plain text. */
function errorMessageOf(text: string, response: IncomingMessage): string {
  try {
    const { message } = JSON.parse(text) as { message?: unknown };
    if (typeof message === "string" && message.trim() !== "") return message.trim();
  } catch {
    // The body is not JSON, so the text itself is the message.
  }
  return text.trim() === "" ? (response.statusMessage ?? "no reason given") : text.trim();
}
