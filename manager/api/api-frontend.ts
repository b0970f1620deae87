/**
 * The HTTP server of the API socket. Routes each request by its path alone, before its body is
 * read: to the container engine, whose uploads of gigabytes must not pass through fastify, or to
 * the API's own routes. Its limits keep a stalled or endless client from costing more than its own
 * connection.
 */
import {
  createServer,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type RequestListener,
  type Server,
  type ServerResponse,
} from "node:http";
import type { Duplex } from "node:stream";

import { splitVersion, type VersionedPath } from "../../shared/docker-api/core/versioned-path.js";
import { responseOn } from "../../shared/http-proxy.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { clientOf, setClient, unknownClient } from "./access/api-client.js";
import { forbidScripts, requireSameOrigin } from "./access/browser-requests.js";
import { type ApiClient, requireRole } from "./access/core/api-client.js";
import type { MonitoringHandler } from "./api-host.js";
import type { RequestAudit } from "./audit/request-audit.js";
import type { AttachmentHandler } from "./containers/attachment-handler.js";
import { API_VERSION, checkVersion } from "./core/api-version.js";
import { isTopWithUnknownOptions } from "./core/ps-options.js";
import { ownerOf } from "./core/route-owner.js";
import type { RouteRules } from "./core/route-rules.js";
import type { DiskUsageHandler } from "./engine/disk-usage-handler.js";
import type { PassThrough } from "./engine/pass-through.js";
import { toErrorReply } from "./error-reply.js";
import type { EventsHandler } from "./events/events-handler.js";
import { limitIdleConnections } from "./idle-connections.js";
import { type ListenAddress, listenOn } from "./listen.js";
import type { RequestHandler } from "./request-handler.js";
import { VERSION_INFO } from "./system/host-info.js";
import { execOfWebSocket, startExec } from "./task-containers/exec-websocket.js";
import type {
  TaskContainerHandler,
  TaskRequest,
} from "./task-containers/task-container-handler.js";

export interface ApiFrontendOptions {
  /** Serves the API's own paths; they arrive without their version prefix. */
  readonly own: RequestListener;
  readonly rules: RouteRules;
  /** The client of the unix socket. */
  readonly localClient: ApiClient;
  readonly passThrough: PassThrough;
  /** Adds the events of the cluster to those of the engine. */
  readonly events?: EventsHandler;
  /** Handles engine requests that may refer to cluster networks. */
  readonly attachments?: AttachmentHandler;
  readonly diskUsage?: DiskUsageHandler;
  /** The handlers of features. */
  readonly ofFeatures?: readonly RequestHandler[];
  /** Handles requests about containers of tasks on any host. */
  readonly taskContainers?: TaskContainerHandler;
  readonly monitoring?: MonitoringHandler;
  readonly audit?: RequestAudit;
  /** Called for each request that is not for a route of the API itself. */
  readonly onEngineRequest?: (request: IncomingMessage, response: ServerResponse) => void;
  /** Headers to set in a request that is passed through, from the request and its path. */
  readonly engineHeaders?: (request: IncomingMessage, path: string) => OutgoingHttpHeaders;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Clients send headers in one piece; after this time the client counts as stalled. */
  readonly headersTimeoutMs?: number;
}

/** Credentials for many registries are sent in one header. */
const HEADER_LIMIT_BYTES = 256 * 1024;
const HEADERS_TIMEOUT_MS = 10_000;
/**
 * Upper limit of the interval between checks for late headers; each check visits all connections.
 */
const CHECK_EVERY_MS = 5_000;
/**
 * Longer than clients keep idle connections (Go: 90 s), so that the client closes first and never
 * writes to a connection that is being closed.
 */
const KEEP_ALIVE_MS = 120_000;
/** Includes attached streams. Far more than the users and monitoring of one host need. */
const CONNECTIONS_MAX = 8_192;
/**
 * How long the rest of a rejected body is read and discarded, so that its sender gets to read the
 * response.
 */
const DISCARD_MS = 5_000;

export class ApiFrontend {
  readonly #options: ApiFrontendOptions;
  readonly #server: Server;
  /** Upgraded connections, which the HTTP server no longer tracks. */
  readonly #upgraded = new Set<Duplex>();
  /** The clients of connections over TCP. */
  readonly #remoteClients = new WeakMap<Duplex, () => ApiClient>();

  constructor(options: ApiFrontendOptions) {
    this.#options = options;
    const headersTimeout = options.headersTimeoutMs ?? HEADERS_TIMEOUT_MS;
    this.#server = createServer({
      maxHeaderSize: HEADER_LIMIT_BYTES,
      headersTimeout,
      // Passed-through bodies may take hours. Bodies of the API's own routes have their own timeout
      // (`raw-body.ts`).
      requestTimeout: 0,
      connectionsCheckingInterval: Math.min(CHECK_EVERY_MS, headersTimeout),
      keepAliveTimeout: KEEP_ALIVE_MS,
      noDelay: true,
    });
    this.#server.maxConnections = CONNECTIONS_MAX;
    limitIdleConnections(this.#server);
    // A client that half-closes after its request still expects the response. (Node's types lack
    // this option.)
    Object.assign(this.#server, { httpAllowHalfOpen: true });
    this.#server.on("request", (request, response) => this.#answer(request, response));
    this.#server.on("upgrade", (request, socket, head) => this.#upgrade(request, socket, head));
    this.#server.on("clientError", refuseMalformed);
  }

  /** @throws UnavailableError another process listens on this address. */
  async listen(address: ListenAddress): Promise<void> {
    await listenOn(this.#server, address);
  }

  /**
   * Serves a connection that another server has accepted.
   * @param client called for each request; throws UnauthenticatedError if it has no access any more
   */
  accept(socket: Duplex, client: () => ApiClient): void {
    this.#remoteClients.set(socket, client);
    this.#server.emit("connection", socket);
  }

  /** This also closes attached streams: an open event stream would keep the daemon from exiting. */
  async close(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
      this.#server.closeAllConnections();
      for (const socket of this.#upgraded) socket.destroy();
    });
  }

  #answer(request: IncomingMessage, response: ServerResponse): void {
    const { audit, logger, taskContainers } = this.#options;
    setOwnHeaders(response);
    forbidScripts(request, response);
    const target = splitVersion(request.url ?? "/");
    const answered = { path: target.path, isForTask: false };
    audit?.observe(request, response, answered);
    try {
      const taskRequest = this.#findTaskRequest(request, target);
      answered.isForTask = taskRequest !== undefined;
      if (ownerOf(target.path) === "engine") this.#options.onEngineRequest?.(request, response);
      if (taskRequest === undefined) this.#answerHere(request, response, target);
      else
        taskContainers?.handle(request, response, taskRequest, () =>
          this.#answerHere(request, response, target),
        );
    } catch (error) {
      this.#limitDiscarding(request, response);
      const { status, message } = toErrorReply(error, logger);
      response.writeHead(status, { "content-type": "application/json" });
      response.end(`${JSON.stringify({ message })}\n`);
    }
  }

  /** Answers by the API's own routes, or by the host's engine. */
  #answerHere(
    request: IncomingMessage,
    response: ServerResponse,
    { path, version }: VersionedPath,
  ): void {
    const { attachments, diskUsage, events, monitoring, ofFeatures = [] } = this.#options;
    const { engineHeaders, own, passThrough } = this.#options;
    const handlers = [monitoring, attachments, diskUsage, events, ...ofFeatures];
    const handler = handlers.find((candidate) => candidate?.accepts(request.method, path));
    if (handler !== undefined) {
      this.#limitDiscarding(request, response);
      handler.handle(request, response, { version, path });
      return;
    }
    if (ownerOf(path) === "engine") {
      const headers = engineHeaders?.(request, path);
      passThrough.forward(request, response, { version, path }, headers);
      return;
    }
    // Fastify's name for the URL before a rewrite: some answers depend on the API version.
    Object.assign(request, { originalUrl: request.url });
    request.url = path;
    this.#limitDiscarding(request, response);
    own(request, response);
  }

  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    this.#upgraded.add(socket);
    socket.on("close", () => this.#upgraded.delete(socket));
    socket.on("error", () => socket.destroy());
    const target = splitVersion(request.url ?? "/");
    const { audit, passThrough, taskContainers } = this.#options;
    const client = { socket, head };
    const answerPlainly = (): void => this.#answer(request, responseOn(request, socket));
    const upgradeHere = (): void => {
      if (ownerOf(target.path) === "engine") passThrough.upgrade(request, client, target);
      // The API's own paths never upgrade: the request is served as a plain one, and the connection
      // closes.
      else answerPlainly();
    };
    const taskRequest = this.#admittedTaskRequest(request, target);
    if (taskRequest === "refused") {
      answerPlainly();
      return;
    }
    const execId = execOfWebSocket(target.path);
    if (execId !== undefined) {
      const identify = this.#remoteClients.get(socket) ?? (() => this.#options.localClient);
      const serve = (connection: Duplex): void => this.accept(connection, identify);
      startExec(execId, request, client, serve).catch((error: unknown) => {
        this.#options.logger.debug({ error }, "an exec over a WebSocket failed");
        socket.destroy();
      });
      return;
    }
    // An upgrade is passed on unread, and so would show what a plain answer hides from the role.
    if (request.method === "GET" && clientOf(request).role !== "admin") {
      answerPlainly();
      return;
    }
    audit?.upgraded(request, { path: target.path, isForTask: taskRequest !== undefined });
    if (taskRequest === undefined) upgradeHere();
    else taskContainers?.upgrade(request, client, taskRequest, upgradeHere);
  }

  /** Returns `refused` instead of throwing. The caller then serves a plain request, whose answer has the error. */
  #admittedTaskRequest(
    request: IncomingMessage,
    target: VersionedPath,
  ): TaskRequest | "refused" | undefined {
    try {
      return this.#findTaskRequest(request, target);
    } catch {
      return "refused";
    }
  }

  /**
   * @returns undefined for a request that is not about the container of a task
   * @throws MalformedRequestError, UnauthenticatedError, PermissionDeniedError
   */
  #findTaskRequest(request: IncomingMessage, target: VersionedPath): TaskRequest | undefined {
    if (target.version !== undefined) checkVersion(target.version);
    const { rules, taskContainers } = this.#options;
    const client = this.#identify(request);
    const { method = "GET" } = request;
    const role = rules.roleOf(method, target.path);
    const detail = isTopWithUnknownOptions(target.path) ? " with these options of ps" : "";
    const what = `${method} ${target.path.replace(/\?.*/s, "")}${detail}`;
    requireRole(client, role === "task-operator" ? "operator" : role, what);
    const isLimited = role === "task-operator" && client.role !== "admin";
    const found = taskContainers?.find(method, target, isLimited ? "confined" : "all");
    // Any other container is the host's own.
    if (isLimited && found === undefined) requireRole(client, "admin", what);
    return found;
  }

  /** @throws UnauthenticatedError, PermissionDeniedError */
  #identify(request: IncomingMessage): ApiClient {
    const remote = this.#remoteClients.get(request.socket);
    setClient(request, remote === undefined ? this.#options.localClient : unknownClient(request));
    if (remote === undefined) return this.#options.localClient;
    const client = remote();
    setClient(request, client);
    requireSameOrigin(request);
    return client;
  }

  #limitDiscarding(request: IncomingMessage, response: ServerResponse): void {
    response.on("finish", () => {
      if (request.complete) return;
      const timer = this.#options.clock.after(DISCARD_MS, () => request.socket.destroy());
      request.once("close", () => timer.cancel());
      request.resume();
    });
  }
}

function setOwnHeaders(response: ServerResponse): void {
  const { version, os } = VERSION_INFO;
  response.setHeader("Api-Version", API_VERSION);
  response.setHeader("Docker-Experimental", "false");
  response.setHeader("Ostype", os);
  response.setHeader("Server", `Skep/${version} (${os})`);
}

const TIMED_OUT = "ERR_HTTP_REQUEST_TIMEOUT";
const HEADERS_TOO_LARGE = "HPE_HEADER_OVERFLOW";

/**
 * Malformed or late requests. Node has no request object yet, so the response is written by hand.
 */
function refuseMalformed(error: NodeJS.ErrnoException, socket: Duplex): void {
  if (error.code === "ECONNRESET" || socket.destroyed) return;
  let status = "400 Bad Request";
  if (error.code === TIMED_OUT) status = "408 Request Timeout";
  if (error.code === HEADERS_TOO_LARGE) status = "431 Request Header Fields Too Large";
  const body = `${JSON.stringify({ message: status.slice(status.indexOf(" ") + 1) })}\n`;
  if (socket.writable) {
    socket.write(
      `HTTP/1.1 ${status}\r\nContent-Type: application/json\r\nContent-Length: ${body.length}\r\nConnection: close\r\n\r\n${body}`,
    );
  }
  socket.end();
}
