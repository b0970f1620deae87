/**
 * HTTP client of the host's Docker engine, on its unix socket. It determines the API version, sets a
 * deadline for every request, and converts failures and error responses to our error classes.
 */
import {
  type ClientRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  request as httpRequest,
  type RequestOptions,
} from "node:http";
import { Socket } from "node:net";

import { SECOND_MS } from "../core/time.js";
import { compareVersions } from "../docker-api/core/versioned-path.js";
import { ClusterError } from "../errors/cluster-error.js";
import { EngineUnavailableError } from "../errors/engine-errors.js";
import { engineRoute } from "../metrics/core/engine-route.js";
import type { Measurements } from "../metrics/measurements.js";
import type { Clock } from "../ports/clock.js";
import { EarlyAnswerSocket } from "./early-answer.js";
import {
  CREATIONS,
  type EngineRequest,
  headerOf,
  parsed,
  queryOf,
  readText,
} from "./engine-messages.js";
import { RequestDeadline } from "./request-deadline.js";

/** This is far more than an engine under load needs. A longer request is considered lost. */
const REQUEST_LIMIT_MS = 120_000;
/** The newest API version that this client supports; used with newer engines too. */
const NEWEST_API = { major: 1, minor: 55 } as const;
/** API version of engines that send no `Api-Version` header. */
const ASSUMED_API_VERSION = "1.24";
/** How long the engine's versions are cached. They change only with an upgrade. */
const VERSIONS_LIFE_MS = 10_000;
/** The oldest version is cached for longer, because an engine runs its runtime and its init to answer `/version`. */
const OLDEST_LIFE_MS = 300_000;

/** A complete response, whatever its status. */
export interface EngineReply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** The value of a JSON response, the text of any other, and undefined if it is empty. */
  readonly body: unknown;
}

/** The engine responded with an error status. */
export class EngineResponseError extends ClusterError {
  readonly code = "engine-failed";
  readonly httpStatus: number;

  constructor(message: string, httpStatus: number) {
    super(message);
    this.httpStatus = httpStatus;
  }
}

/** The engine did not respond before the request's deadline. */
export class EngineTimeoutError extends EngineUnavailableError {}

export interface ApiVersion {
  readonly major: number;
  readonly minor: number;
}

export interface EngineVersions {
  /** Newest API version that the engine supports. */
  readonly apiVersion: string;
  readonly builderVersion: string | undefined;
}

export class EngineClient {
  readonly #socketPath: () => string | undefined;
  readonly #clock: Clock;
  readonly #measurements: Measurements | undefined;
  /** Empty before `negotiate`: the engine then uses its newest version. */
  #versionPrefix = "";
  #versions:
    | { readonly socketPath: string; readonly expiresAtMs: number; readonly value: EngineVersions }
    | undefined;
  #oldest:
    | { readonly newest: string; readonly expiresAtMs: number; readonly value: string }
    | undefined;

  /** @param socketPath evaluated for every request: a host may gain or lose its engine. */
  constructor(socketPath: () => string | undefined, clock: Clock, measurements?: Measurements) {
    this.#socketPath = socketPath;
    this.#clock = clock;
    this.#measurements = measurements;
  }

  /** Undefined on a host without an engine. */
  get socketPath(): string | undefined {
    return this.#socketPath();
  }

  /**
   * Selects the newest API version that both sides support, for all further requests. Repeated
   * after each reconnect, because the engine may have been upgraded or downgraded.
   */
  async negotiate(signal: AbortSignal): Promise<ApiVersion> {
    const { apiVersion } = await this.#ping(REQUEST_LIMIT_MS, signal);
    const [major = 1, minor = 0] = apiVersion.split(".").map(Number);
    const api = minor < NEWEST_API.minor ? { major, minor } : NEWEST_API;
    this.#versionPrefix = `/v${api.major}.${api.minor}`;
    return api;
  }

  /** Cached for some seconds. @throws EngineUnavailableError */
  async versions(limitMs: number): Promise<EngineVersions> {
    const socketPath = this.#requireSocket();
    const cached = this.#versions;
    if (cached?.socketPath === socketPath && this.#clock.nowMs() < cached.expiresAtMs)
      return cached.value;
    const value = await this.#ping(limitMs, NEVER);
    const expiresAtMs = this.#clock.nowMs() + VERSIONS_LIFE_MS;
    this.#versions = { socketPath, value, expiresAtMs };
    return value;
  }

  /**
   * The version in which to pass on a client's request: its own, or the nearest that the engine accepts.
   * @throws EngineUnavailableError
   */
  async nearestVersion(wanted: string, limitMs: number): Promise<string> {
    const { apiVersion: newest } = await this.versions(limitMs);
    if (compareVersions(wanted, newest) >= 0) return newest;
    if (this.#oldest?.newest !== newest || this.#clock.nowMs() >= this.#oldest.expiresAtMs) {
      const { body } = await this.#send("", { method: "GET", path: "/version", limitMs }, NEVER);
      const { MinAPIVersion: value = ASSUMED_API_VERSION } = (body ?? {}) as {
        MinAPIVersion?: string;
      };
      this.#oldest = { newest, value, expiresAtMs: this.#clock.nowMs() + OLDEST_LIFE_MS };
    }
    return compareVersions(wanted, this.#oldest.value) < 0 ? this.#oldest.value : wanted;
  }

  /**
   * The body of a successful response.
   * @throws EngineUnavailableError, EngineResponseError
   * @throws the signal's reason when it is aborted.
   */
  async request<Answer>(request: EngineRequest, signal: AbortSignal): Promise<Answer> {
    const { status, body } = await this.send(request, signal);
    if (status >= 400) throw responseError(status, body);
    return body as Answer;
  }

  /**
   * The response, error statuses included.
   * @throws EngineUnavailableError, or the signal's reason when it is aborted.
   */
  async send(request: EngineRequest, signal: AbortSignal): Promise<EngineReply> {
    return await this.#send(this.#versionPrefix, request, signal);
  }

  /**
   * Sends a request whose response is a stream. Resolves when the engine has accepted the request; the
   * deadline only covers that part. The returned iterable must be consumed, and throws as `request` does.
   */
  async bytes(request: EngineRequest, signal: AbortSignal): Promise<AsyncIterable<Buffer>> {
    const deadline = this.#withDeadline(signal, request.limitMs);
    try {
      const response = await this.#dial(this.#versionPrefix, request, deadline);
      const { statusCode = 500 } = response;
      if (statusCode >= 400) throw responseError(statusCode, parsed(await readText(response)));
      deadline.disarm();
      return this.#read(response, deadline, signal);
    } catch (cause) {
      deadline.release();
      throw this.#failure(cause, { request, deadline, signal });
    }
  }

  /**
   * A request on its own connection, with half-close enabled: attached streams need each direction
   * to end independently. It has no deadline.
   * @throws EngineUnavailableError on a host without an engine
   */
  open(options: RequestOptions): ClientRequest {
    const path = this.#requireSocket();
    // A hijacked connection has no answer to wait for, and must end when its input fails.
    const Connection = "upgrade" in (options.headers ?? {}) ? Socket : EarlyAnswerSocket;
    return httpRequest({
      ...options,
      createConnection: (): Socket => new Connection({ allowHalfOpen: true }).connect(path),
    });
  }

  /** Makes an error with the message that Docker's own client prints. */
  unreachableError(cause: unknown): EngineUnavailableError {
    const where = `unix://${this.#socketPath() ?? ""}`;
    const { code } = cause as { readonly code?: string };
    return new EngineUnavailableError(
      code === "EACCES"
        ? `permission denied while trying to connect to the Docker daemon socket at ${where}`
        : `Cannot connect to the Docker daemon at ${where}. Is the docker daemon running?`,
      { cause },
    );
  }

  /** The path has no version, because an engine rejects versions that it does not support. */
  async #ping(limitMs: number, signal: AbortSignal): Promise<EngineVersions> {
    const { status, headers, body } = await this.#send(
      "",
      { method: "GET", path: "/_ping", limitMs },
      signal,
    );
    if (status >= 400) throw responseError(status, body);
    return {
      apiVersion: headerOf(headers, "api-version") ?? ASSUMED_API_VERSION,
      builderVersion: headerOf(headers, "builder-version"),
    };
  }

  async #send(prefix: string, request: EngineRequest, signal: AbortSignal): Promise<EngineReply> {
    signal.throwIfAborted();
    // A creation is never aborted once sent: the engine would complete it after the caller has cleaned up.
    // Each gets a new signal instead of `NEVER`, because Node warns of more than ten listeners.
    const until = CREATIONS.includes(request.path) ? new AbortController().signal : signal;
    const deadline = this.#withDeadline(until, request.limitMs);
    try {
      const response = await this.#dial(prefix, request, deadline);
      const { statusCode: status = 500, headers } = response;
      return { status, headers, body: parsed(await readText(response)) };
    } catch (cause) {
      throw this.#failure(cause, { request, deadline, signal });
    } finally {
      deadline.release();
    }
  }

  /** Resolves with the response's headers; the deadline also ends its body. */
  async #dial(
    prefix: string,
    request: EngineRequest,
    deadline: RequestDeadline,
  ): Promise<IncomingMessage> {
    const startMs = this.#clock.nowMs();
    const record = (outcome: "answered" | "refused" | "failed"): void => {
      const { method, path } = request;
      const route = engineRoute(path);
      this.#measurements?.engineRequests.inc({ method, route, outcome });
      this.#measurements?.engineDurations.observe(
        { method, route },
        (this.#clock.nowMs() - startMs) / SECOND_MS,
      );
    };
    try {
      const response = await this.#connect(prefix, request, deadline);
      record((response.statusCode ?? 500) < 400 ? "answered" : "refused");
      return response;
    } catch (cause) {
      if (deadline.state !== "cancelled" && this.socketPath !== undefined) record("failed");
      throw cause;
    }
  }

  async #connect(
    prefix: string,
    { method, path, query, headers, body }: EngineRequest,
    deadline: RequestDeadline,
  ): Promise<IncomingMessage> {
    const socketPath = this.#requireSocket();
    const content = typeof body === "object" ? JSON.stringify(body) : (body ?? "");
    return await new Promise((resolve, reject) => {
      const sent = httpRequest({
        socketPath,
        method,
        path: `${prefix}${path}${queryOf(query)}`,
        headers: {
          ...headers,
          host: "docker",
          "content-type": "application/json",
          "content-length": Buffer.byteLength(content),
        },
      });
      deadline.watch(sent);
      sent.on("response", resolve).on("error", reject);
      sent.end(content);
    });
  }

  async *#read(
    response: IncomingMessage,
    deadline: RequestDeadline,
    signal: AbortSignal,
  ): AsyncIterable<Buffer> {
    try {
      yield* response;
    } catch (cause) {
      signal.throwIfAborted();
      const { message } = cause as Error;
      throw new EngineUnavailableError(
        `the Docker engine at unix://${this.#socketPath() ?? ""} closed the connection during its response: ${message}`,
        { cause },
      );
    } finally {
      deadline.release();
      response.destroy();
    }
  }

  #failure(
    cause: unknown,
    {
      request,
      deadline,
      signal,
    }: { request: EngineRequest; deadline: RequestDeadline; signal: AbortSignal },
  ): unknown {
    if (deadline.state === "cancelled") return signal.reason;
    if (deadline.state === "expired")
      return new EngineTimeoutError(
        `the Docker engine at unix://${this.#socketPath() ?? ""} did not answer within ${request.limitMs ?? REQUEST_LIMIT_MS} ms`,
      );
    if (cause instanceof ClusterError) return cause;
    this.#versions = undefined; // The engine may be about to be replaced by another version.
    this.#oldest = undefined;
    return this.unreachableError(cause);
  }

  #requireSocket(): string {
    const path = this.#socketPath();
    if (path === undefined) throw new EngineUnavailableError("this host has no container engine");
    return path;
  }

  #withDeadline(signal: AbortSignal, limitMs = REQUEST_LIMIT_MS): RequestDeadline {
    signal.throwIfAborted();
    return new RequestDeadline(this.#clock, limitMs, signal);
  }
}

const NEVER = new AbortController().signal;

/** Errors of operations that the engine aborts while it shuts down: the task has not failed. */
const SHUTTING_DOWN = /daemon is shutting down|ttrpc: closed|transport is closing|context canceled/;

function responseError(status: number, body: unknown): ClusterError {
  const message = (typeof body === "string" ? body : messageOf(body)).trim();
  const text = message === "" ? `the Docker engine answered with status ${status}` : message;
  return status === 503 || SHUTTING_DOWN.test(text)
    ? new EngineUnavailableError(text)
    : new EngineResponseError(text, status);
}

function messageOf(body: unknown): string {
  const { message } = (body ?? {}) as { readonly message?: unknown };
  return typeof message === "string" ? message : "";
}
