/** A fake daemon for client tests: returns canned responses, and records the requests. */
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { text } from "node:stream/consumers";

import type { ErrorCode } from "../../shared/errors/cluster-error.js";
import { ERROR_CODE_HEADER } from "../../shared/errors/status-codes.js";
import { acceptUpgrade, responseOn } from "../../shared/http-proxy.js";

export interface RecordedRequest {
  readonly method: string;
  /** Without the version prefix. */
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** The parsed JSON; undefined without a body. */
  readonly body: unknown;
}

/** Returns the JSON of the response, an `ErrorResponse`, or for an upgrade a function that takes the connection. */
export type RequestHandler = (request: RecordedRequest) => unknown;

export class ErrorResponse {
  readonly status: number;
  readonly message: string;
  readonly code: ErrorCode | undefined;

  constructor(status: number, message: string, code?: ErrorCode) {
    this.status = status;
    this.message = message;
    this.code = code;
  }
}

export class FakeDaemon {
  readonly socketPath: string;
  readonly requests: RecordedRequest[] = [];
  /** Responses by method and path, for example `GET /nodes`. */
  readonly handlers: Map<string, RequestHandler>;
  readonly #folder: string;
  readonly #server: Server;

  private constructor(handlers: Readonly<Record<string, RequestHandler>>) {
    this.#folder = mkdtempSync(join(tmpdir(), "skep-recorded-"));
    this.socketPath = join(this.#folder, "skep.sock");
    this.handlers = new Map(Object.entries(handlers));
    this.#server = createServer((request, response) => {
      void this.#serve(request, response);
    });
    this.#server.on("upgrade", (request, socket) => {
      socket.on("error", () => undefined);
      void this.#serve(request, responseOn(request, socket));
    });
  }

  static async start(handlers: Readonly<Record<string, RequestHandler>>): Promise<FakeDaemon> {
    const daemon = new FakeDaemon(handlers);
    await new Promise<void>((resolve) => {
      daemon.#server.listen(daemon.socketPath, resolve);
    });
    return daemon;
  }

  /** All requests except GET and HEAD. */
  get changes(): readonly RecordedRequest[] {
    return this.requests.filter(({ method }) => method !== "GET" && method !== "HEAD");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#server.close(() => {
        resolve();
      });
      this.#server.closeAllConnections();
    });
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL(incoming.url ?? "/", "http://skepd");
    const content = await text(incoming);
    const request: RecordedRequest = {
      method: incoming.method ?? "GET",
      path: decodeURIComponent(url.pathname.replace(/^\/v\d+\.\d+(?=\/)/, "")),
      query: Object.fromEntries(url.searchParams),
      headers: incoming.headers,
      body: content === "" ? undefined : (JSON.parse(content) as unknown),
    };
    this.requests.push(request);
    response.setHeader("api-version", "1.50");
    const answer = this.handlers.get(`${request.method} ${request.path}`);
    const value =
      answer === undefined
        ? new ErrorResponse(404, `no answer for ${request.method} ${request.path}`)
        : await answer(request);
    if (typeof value === "function") {
      acceptUpgrade(incoming.socket);
      (value as (connection: Duplex) => void)(incoming.socket);
      return;
    }
    if (value instanceof ErrorResponse) {
      response.statusCode = value.status;
      if (value.code !== undefined) response.setHeader(ERROR_CODE_HEADER, value.code);
      response.end(JSON.stringify({ message: value.message }));
      return;
    }
    response.setHeader("content-type", "application/json");
    response.end(value === undefined ? "" : JSON.stringify(value));
  }
}
