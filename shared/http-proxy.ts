/**
 * Proxies HTTP requests to a container engine. Only the API version in the path changes: an engine
 * older than the client gets the newest version that it supports. Bodies stream in both directions
 * without a size limit. Hijacked connections (`attach`, `exec`, BuildKit's sessions) become two
 * independent pipes, because one direction may end before the other: `docker run -i` closes its
 * input and continues to read.
 */
import { once } from "node:events";
import {
  type ClientRequest,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type RequestOptions,
  ServerResponse,
} from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { buffer, json } from "node:stream/consumers";

import { CommandRelay, type CommandState } from "./command-relay.js";
import type { VersionedPath } from "./docker-api/core/versioned-path.js";
import { MARKED_END_HEADER } from "./docker-api/stream-frame.js";
import type { EngineClient } from "./engine/engine-client.js";
import type { ErrorCode } from "./errors/cluster-error.js";
import { pipeInBatches } from "./pipe-in-batches.js";
import { systemClock } from "./ports/system-clock.js";

/** The engine behind a proxy: that of this host, or of another one. */
export interface ProxiedEngine {
  /** The version of the API that it accepts for a request in this one. */
  nearestVersion(wanted: string): Promise<string>;
  /** A request on a connection of its own, with half-close enabled. */
  open(options: RequestOptions): ClientRequest | Promise<ClientRequest>;
  /** The error for a connection that failed. */
  unreachableError(cause: unknown): Error;
}

/** Timeout for the engine's version. One that is starting thirty containers is slow, not down. */
const VERSION_TIMEOUT_MS = 20_000;

/** The engine of this host. */
export function localEngine(client: EngineClient): ProxiedEngine {
  return {
    nearestVersion: (wanted) => client.nearestVersion(wanted, VERSION_TIMEOUT_MS),
    open: (options) => client.open(options),
    unreachableError: (cause) => client.unreachableError(cause),
  };
}

/** An error as Docker's API shows it. */
export interface ErrorReply {
  readonly code?: ErrorCode;
  readonly status: number;
  readonly message: string;
}

/**
 * A client connection that the request hijacks, and the bytes received after the request's headers.
 */
export interface HijackedConnection {
  readonly socket: Duplex;
  readonly head: Buffer;
}

/** A complete response of the engine. */
export interface EngineResponse {
  readonly status: number;
  readonly headers: OutgoingHttpHeaders;
  readonly body: Buffer;
}

interface Inspected {
  readonly Running?: boolean;
  readonly State?: Inspected;
}

/** Headers about one connection, not about the message (RFC 9110 §7.6.1). */
const HOP_BY_HOP: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-authenticate",
  "proxy-authorization",
  "proxy-connection",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
]);
/** `host` is set to the engine, and the server has already answered `expect` (100-continue). */
const REPLACED_REQUEST_HEADERS: ReadonlySet<string> = new Set(["host", "expect"]);
/** The API server sets these for all responses; the engine's values would describe another API. */
const REPLACED_RESPONSE_HEADERS: ReadonlySet<string> = new Set([
  "api-version",
  "docker-experimental",
  "ostype",
]);

/**
 * With `connection: close` the engine may close before our last (empty) write. That write then
 * fails and the response is lost. So the connection is kept alive, and this side closes it.
 */
const KEPT_OPEN: OutgoingHttpHeaders = { connection: "keep-alive" };

export class HttpProxy {
  readonly #engine: ProxiedEngine;
  readonly #toErrorReply: (error: unknown) => ErrorReply;

  /** @param toErrorReply the response for an error of `engine` */
  constructor(engine: ProxiedEngine, toErrorReply: (error: unknown) => ErrorReply) {
    this.#engine = engine;
    this.#toErrorReply = toErrorReply;
  }

  /**
   * @param headers replace those of the request
   * @param onAnswer may listen to the engine's response while it is relayed
   */
  forward(
    request: IncomingMessage,
    response: ServerResponse,
    target: VersionedPath,
    headers: OutgoingHttpHeaders = {},
    onAnswer?: (answer: IncomingMessage) => void,
  ): void {
    this.#open(request, target, { ...KEPT_OPEN, ...headers }).then(
      (engineRequest) => {
        if (onAnswer !== undefined) engineRequest.on("response", onAnswer);
        this.#exchange(request, response, engineRequest);
      },
      (error: unknown) => this.#fail(response, error),
    );
  }

  /**
   * Sends the request with another body and buffers the response, for the few small requests that
   * have to be rewritten.
   * @throws UnavailableError
   */
  async send(
    request: IncomingMessage,
    target: VersionedPath,
    body: string,
  ): Promise<EngineResponse> {
    const engineRequest = await this.#open(request, target);
    engineRequest.removeHeader("transfer-encoding");
    engineRequest.setHeader("content-length", Buffer.byteLength(body));
    return await new Promise((resolve, reject) => {
      const fail = (cause: unknown): void => reject(this.#engine.unreachableError(cause));
      engineRequest.on("error", fail);
      engineRequest.on("response", (answer) => {
        const { socket } = answer;
        buffer(answer).then((bytes) => {
          socket.destroy();
          resolve({
            status: answer.statusCode ?? 502,
            headers: answerHeaders(answer),
            body: bytes,
          });
        }, fail);
      });
      engineRequest.end(body);
    });
  }

  upgrade(request: IncomingMessage, client: HijackedConnection, target: VersionedPath): void {
    const { socket, head } = client;
    const respond = (send: (response: ServerResponse) => void): void => {
      send(responseOn(request, socket));
    };
    this.#open(request, target, upgradeHeaders(request)).then(
      (engineRequest) => {
        if (head.length > 0) socket.unshift(head);
        request.pipe(engineRequest);
        socket.once("close", () => engineRequest.destroy());
        engineRequest.on("upgrade", (answer, engineSocket, engineHead) => {
          engineSocket.unshift(engineHead);
          // The first proxy on the way back marks the end of the output. That is the proxy on the container's host,
          // unless its release is too old.
          const marks =
            MARKED_END_HEADER in request.headers && !(MARKED_END_HEADER in answer.headers);
          socket.write(headOf(answer, marks ? [`${MARKED_END_HEADER}: 1`] : []));
          if (marks) this.#relayCommand(socket, engineSocket, target);
          else join(socket, engineSocket);
        });
        engineRequest.on("response", (answer) =>
          respond((response) => this.#relay(answer, response)),
        );
        engineRequest.on("error", (error) =>
          respond((response) => this.#fail(response, this.#engine.unreachableError(error))),
        );
        if (socket.destroyed) engineRequest.destroy();
      },
      (error: unknown) => respond((response) => this.#fail(response, error)),
    );
  }

  #relayCommand(client: Duplex, engine: Duplex, { path }: VersionedPath): void {
    const inspection = [...path.split("/", 3), "json"].join("/");
    const readState = (): Promise<CommandState> => this.#stateOf(inspection).catch(() => "unknown");
    void new CommandRelay({ client, clock: systemClock, engine, readState }).run();
  }

  /** @param path inspects a container or an exec instance */
  async #stateOf(path: string): Promise<CommandState> {
    const request = await this.#engine.open({ path, headers: { ...KEPT_OPEN, host: "docker" } });
    request.on("error", () => undefined).end();
    const [answer] = (await once(request, "response")) as [IncomingMessage];
    const { socket } = answer;
    const body = (await json(answer).finally(() => socket.destroy())) as Inspected;
    if (answer.statusCode !== 200) return "unknown";
    return (body.State ?? body).Running === true ? "running" : "ended";
  }

  async #open(
    request: IncomingMessage,
    { version, path }: VersionedPath,
    replaced: OutgoingHttpHeaders = KEPT_OPEN,
  ): Promise<ClientRequest> {
    const prefix = version === undefined ? "" : `/v${await this.#engine.nearestVersion(version)}`;
    const engineRequest = await this.#engine.open({
      method: request.method ?? "GET",
      path: prefix + path,
      headers: { ...requestHeaders(request), ...replaced, host: "docker" },
    });
    // Node removes its listener after the response, when the last write of an upload can still fail:
    // newer engines hang up as soon as they have an archive's trailer.
    return engineRequest.on("socket", (socket) => socket.on("error", () => undefined));
  }

  #exchange(
    request: IncomingMessage,
    response: ServerResponse,
    engineRequest: ClientRequest,
  ): void {
    engineRequest.on("response", (answer) => this.#relay(answer, response));
    engineRequest.on("error", (error) =>
      this.#fail(response, this.#engine.unreachableError(error)),
    );
    response.on("close", () => engineRequest.destroy());
    // Half-closes towards the engine: only the engine can decide whether the request still needs a
    // response.
    const halfClose = (): unknown => engineRequest.socket?.end();
    request.socket.once("end", halfClose);
    response.on("close", () => request.socket.off("end", halfClose));
    request.on("error", () => engineRequest.destroy());
    // The client may have gone while the engine's version was requested.
    if (response.destroyed) engineRequest.destroy();
    else pipeInBatches(request, engineRequest);
  }

  #relay(answer: IncomingMessage, response: ServerResponse): void {
    response.writeHead(answer.statusCode ?? 502, answer.statusMessage, answerHeaders(answer));
    // Clients of idle streams (events, logs -f) wait for the headers.
    response.flushHeaders();
    answer.on("error", () => response.destroy());
    answer.on("aborted", () => response.destroy());
    const { socket } = answer;
    response.on("close", () => socket.destroy());
    pipeInBatches(answer, response);
  }

  #fail(response: ServerResponse, error: unknown): void {
    if (response.headersSent) {
      // An engine that rejects an upload early closes the connection while the body is still being
      // sent; its response is complete nevertheless.
      if (!response.writableEnded) response.destroy();
      return;
    }
    sendError(response, this.#toErrorReply(error));
  }
}

export function sendResponse(
  response: ServerResponse,
  { status, headers, body }: EngineResponse,
): void {
  response.writeHead(status, { ...headers, "content-length": body.length });
  response.end(body);
}

export function sendError(response: ServerResponse, { status, message }: ErrorReply): void {
  sendJson(response, status, { message });
}

export function sendJson(response: ServerResponse, status: number, body: unknown): void {
  const text = `${JSON.stringify(body)}\n`;
  response.writeHead(status, {
    "content-type": "application/json",
    "content-length": Buffer.byteLength(text),
  });
  response.end(text);
}

function requestHeaders(request: IncomingMessage): OutgoingHttpHeaders {
  const headers = messageHeaders(request, REPLACED_REQUEST_HEADERS);
  if (request.headers["transfer-encoding"] !== undefined) headers["transfer-encoding"] = "chunked";
  return headers;
}

function answerHeaders(answer: IncomingMessage): OutgoingHttpHeaders {
  return messageHeaders(answer, REPLACED_RESPONSE_HEADERS);
}

/** Copies the headers, repeated ones included. */
function messageHeaders(
  message: IncomingMessage,
  without: ReadonlySet<string>,
): OutgoingHttpHeaders {
  const headers: Record<string, string[]> = {};
  const { connection = "" } = message.headers;
  const named = new Set(connection.split(",").map((name) => name.trim().toLowerCase()));
  for (let i = 0; i + 1 < message.rawHeaders.length; i += 2) {
    const name = (message.rawHeaders[i] ?? "").toLowerCase();
    if (HOP_BY_HOP.has(name) || without.has(name) || named.has(name)) continue;
    // A header may be named as a property of every object.
    if (!Object.hasOwn(headers, name)) headers[name] = [];
    headers[name]?.push(message.rawHeaders[i + 1] ?? "");
  }
  return headers;
}

function upgradeHeaders(request: IncomingMessage): OutgoingHttpHeaders {
  return { connection: "Upgrade", upgrade: request.headers.upgrade ?? "tcp" };
}

/** The status line and headers of the engine's upgrade response. */
function headOf(answer: IncomingMessage, added: readonly string[]): string {
  const lines = [`HTTP/1.1 ${answer.statusCode ?? 101} ${answer.statusMessage ?? ""}`];
  for (let i = 0; i + 1 < answer.rawHeaders.length; i += 2) {
    lines.push(`${answer.rawHeaders[i] ?? ""}: ${answer.rawHeaders[i + 1] ?? ""}`);
  }
  return `${[...lines, ...added].join("\r\n")}\r\n\r\n`;
}

/** A response on the connection of a rejected upgrade; the connection closes after it. */
export function responseOn(request: IncomingMessage, socket: Duplex): ServerResponse {
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  try {
    // Any duplex stream works, which Node's types do not say.
    response.assignSocket(socket as Socket);
  } catch {
    socket.destroy(); // another response is still being sent on it
  }
  response.on("finish", () => socket.end());
  return response;
}

/** Accepts an upgrade request, as Docker's engine does; the connection is then the client's. */
export function acceptUpgrade(socket: Duplex): void {
  socket.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
}

/**
 * Two pipes: one direction may end while the other stays open; an error of either side ends both.
 */
export function join(client: Duplex, engine: Duplex): void {
  connectOneWay(client, engine);
  connectOneWay(engine, client);
}

function connectOneWay(from: Duplex, to: Duplex): void {
  from.pipe(to);
  from.on("error", () => to.destroy());
  from.on("close", () => {
    // The connection broke before its end, so the other side is closed, too.
    if (!from.readableEnded) to.destroy();
  });
}
