/**
 * HTTP client for the Docker API of skepd, over a unix socket or TCP. Failures become errors with a
 * hint for the user.
 */
import {
  type Agent,
  type ClientRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  request,
  type RequestOptions as HttpOptions,
} from "node:http";
import { hostname, userInfo } from "node:os";
import type { Duplex, Readable } from "node:stream";

import { onAbort } from "../../shared/async/signals.js";
import type { ApiRoute, JsonRoute, ResponseOf } from "../../shared/docker-api/api-routes.js";
import type { JsonText } from "../../shared/docker-api/json-text.js";
import {
  type OptionsArgument,
  type Query,
  type RouteInput,
  routeUrl,
  splitRoute,
} from "../../shared/docker-api/route-request.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { DaemonResponseError, DaemonUnreachableError, TlsError } from "../errors.js";
import { type ConnectionOptions, Connector } from "./connection.js";
import type { Endpoint } from "./endpoint.js";

/** Docker API version of all requests, which every release serves; `DOCKER_API_VERSION` overrides it. */
export const API_VERSION = "1.50";

/** The service history records this as the author of a change. */
export const USER_AGENT = `${userName()}@${hostname()} (skep)`.replace(/[^\x20-\x7e]/g, "?");

/** Falls back to the numeric uid for an account without a name. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.getuid?.() ?? "unknown");
  }
}

/**
 * Responses of a daemon stay far below this; the limit bounds memory when something else answers.
 */
const RESPONSE_BYTES_MAX = 512 * 2 ** 20;

export type { Query };

export interface CallOptions {
  readonly query?: Query;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  /** Aborts this request only. */
  readonly signal?: AbortSignal;
}

interface CommonOptions {
  readonly headers?: Readonly<Record<string, string>>;
  /** Aborts this request only. */
  readonly signal?: AbortSignal;
}

export type RequestOptions<R extends ApiRoute> = RouteInput<R> & CommonOptions;

export type RequestArguments<R extends ApiRoute> = OptionsArgument<RequestOptions<NoInfer<R>>>;

export interface ClientOptions {
  readonly endpoint: Endpoint;
  /** Empty for the newest version of the daemon, whichever that is. */
  readonly apiVersion: string;
  /** Aborts every request. */
  readonly signal: AbortSignal;
  /** Called before the first request to a unix socket. */
  readonly waitForSocket?: (path: string) => Promise<void>;
  /** The options for connections with TLS or through SSH. */
  readonly connection?: ConnectionOptions;
}

export type Method = "DELETE" | "GET" | "HEAD" | "POST" | "PUT";

interface StreamedRequest extends Pick<CallOptions, "headers"> {
  readonly method?: Method;
  readonly content?: Readable;
}

export interface Download {
  readonly headers: IncomingHttpHeaders;
  readonly content: AsyncIterable<Buffer>;
}

export class Client {
  readonly #endpoint: Endpoint;
  readonly #apiVersion: string;
  readonly #signal: AbortSignal;
  readonly #connector: Connector;
  readonly #agent: Agent;
  readonly #waitForSocket: ClientOptions["waitForSocket"];
  #socketWait: Promise<void> | undefined;

  constructor({ endpoint, apiVersion, connection, signal, waitForSocket }: ClientOptions) {
    this.#connector = new Connector(endpoint, connection);
    this.#agent = this.#connector.agent();
    this.#endpoint = endpoint;
    this.#apiVersion = apiVersion;
    this.#signal = signal;
    this.#waitForSocket = waitForSocket;
  }

  get address(): string {
    return this.#endpoint.address;
  }

  get apiVersion(): string {
    return this.#apiVersion;
  }

  get #versionPrefix(): string {
    return this.#apiVersion === "" ? "" : `/v${this.#apiVersion}`;
  }

  /**
   * The parsed response without `null` properties, as Docker's Go clients read it; undefined for an
   * empty body.
   *
   * @throws DaemonUnreachableError, DaemonResponseError, the signal's reason
   */
  async request<R extends JsonRoute>(
    route: R,
    ...options: RequestArguments<R>
  ): Promise<ResponseOf<R>> {
    return parseResponse(await this.requestText(route, ...options));
  }

  /** The response body as received. @throws as `request` */
  async requestText<R extends JsonRoute>(
    route: R,
    ...[options]: RequestArguments<R>
  ): Promise<JsonText<ResponseOf<R>>> {
    const text = await this.callRaw(splitRoute(route).method as Method, routeUrl(route, options), {
      ...options,
      query: {},
    });
    return text as JsonText<ResponseOf<R>>;
  }

  async call<T>(method: Method, path: string, options: CallOptions = {}): Promise<T> {
    const text = await this.callRaw(method, path, options);
    // Responses are not validated: client and daemon share the types of shared/docker-api.
    return parseResponse(text as JsonText<T>);
  }

  /** The response body as received. @throws as `call` */
  async callRaw(method: Method, path: string, options: CallOptions = {}): Promise<string> {
    const signal =
      options.signal === undefined ? this.#signal : AbortSignal.any([this.#signal, options.signal]);
    signal.throwIfAborted();
    const response = await this.#send(method, path, { ...options, signal });
    return await this.#readResponse(response, signal);
  }

  /** @throws as `call`, also while the content is read */
  async download(
    path: string,
    query: Query = {},
    { method = "GET", ...sent }: StreamedRequest = {},
  ): Promise<Download> {
    const signal = this.#signal;
    const response = await this.#send(method, path, { ...sent, signal, query });
    if (!isSuccess(response.statusCode ?? 0)) await this.#readResponse(response, signal);
    return { headers: response.headers, content: this.#chunksOf(response, signal) };
  }

  /** Requests only the headers. @throws as `call` */
  async head(path: string, query: Query): Promise<IncomingHttpHeaders> {
    const signal = this.#signal;
    const response = await this.#send("HEAD", path, { signal, query });
    await this.#readResponse(response, signal);
    return response.headers;
  }

  /** Streams `content` as the request body. @throws as `call` */
  async upload<T>(
    path: string,
    { content, type }: { readonly content: Readable; readonly type: string },
    query: Query,
    method: "POST" | "PUT" = "POST",
  ): Promise<T> {
    const signal = this.#signal;
    const headers = { "content-type": type };
    const response = await this.#send(method, path, { signal, headers, query, content });
    return parseResponse((await this.#readResponse(response, signal)) as JsonText<T>);
  }

  /**
   * Turns the request into a connection, as for `docker exec`. Each direction ends by itself.
   * @throws as `call`
   */
  async hijack(
    path: string,
    { body, query }: Pick<CallOptions, "body" | "query">,
  ): Promise<Duplex> {
    const signal = this.#signal;
    signal.throwIfAborted();
    const text = body === undefined ? "" : JSON.stringify(body);
    const outgoing = request({
      createConnection: () => this.connect(),
      method: "POST",
      path: `/v${this.#apiVersion}${path}${queryString(query ?? {})}`,
      headers: {
        "user-agent": USER_AGENT,
        connection: "Upgrade",
        upgrade: "tcp",
        ...(text !== "" && { "content-type": "application/json" }),
        "content-length": Buffer.byteLength(text),
      },
    });
    return await new Promise((resolve, reject) => {
      outgoing.on("upgrade", (_response, socket, head) => {
        if (head.length > 0) socket.unshift(head);
        // An error is followed by the end of the connection.
        socket.on("error", () => undefined);
        socket.once(
          "close",
          onAbort(signal, () => socket.destroy(signal.reason as Error)),
        );
        resolve(socket);
      });
      outgoing.on("response", (response) => {
        this.#readResponse(response, signal).then(
          () => reject(new DaemonResponseError(500, "the daemon did not open a connection")),
          reject,
        );
      });
      outgoing.on("error", (cause) => reject(this.#unreachable(cause, signal)));
      outgoing.end(text);
    });
  }

  /** A connection without any request. Each direction ends by itself. */
  connect(): Duplex {
    return this.#connector.open("halves");
  }

  /** A request on the connections of this client, whose path and errors are the caller's. */
  open({ headers, ...options }: HttpOptions): ClientRequest {
    const { target } = this.#endpoint;
    return request({
      host: "skepd",
      ...(target.kind === "unix" && { socketPath: target.socketPath }),
      ...("host" in target && { host: target.host, port: target.port ?? null }),
      agent: this.#agent,
      ...options,
      headers: { "user-agent": USER_AGENT, ...(headers as OutgoingHttpHeaders) },
    });
  }

  close(): void {
    this.#agent.destroy();
  }

  /** @throws DaemonResponseError */
  async #readResponse(response: IncomingMessage, signal: AbortSignal): Promise<string> {
    const text = await this.#readBody(response, signal);
    const status = response.statusCode ?? 0;
    if (isSuccess(status)) return text;
    throw new DaemonResponseError(status, errorMessageOf(text, response));
  }

  async #send(
    method: Method,
    path: string,
    options: CallOptions & { readonly signal: AbortSignal; readonly content?: Readable },
  ): Promise<IncomingMessage> {
    const body = options.body === undefined ? undefined : JSON.stringify(options.body);
    const { target } = this.#endpoint;
    if (target.kind === "unix") {
      // The wait comes before the request, because a streamed body cannot be sent twice.
      await (this.#socketWait ??= this.#waitForSocket?.(target.socketPath));
    }
    return await new Promise((resolve, reject) => {
      const outgoing = this.open({
        method,
        path: `${this.#versionPrefix}${path}${queryString(options.query ?? {})}`,
        headers: {
          ...options.headers,
          ...(body === undefined
            ? {}
            : { "content-type": "application/json", "content-length": Buffer.byteLength(body) }),
        },
        signal: options.signal,
      });
      outgoing.on("response", resolve);
      outgoing.on("error", (cause) => {
        reject(this.#unreachable(cause, options.signal));
      });
      if (options.content === undefined) outgoing.end(body);
      else options.content.on("error", reject).pipe(outgoing);
    });
  }

  async #readBody(response: IncomingMessage, signal: AbortSignal): Promise<string> {
    const chunks: Buffer[] = [];
    let size = 0;
    for await (const chunk of this.#chunksOf(response, signal)) {
      size += chunk.length;
      if (size > RESPONSE_BYTES_MAX) {
        const cause = new Error(`the response exceeds ${RESPONSE_BYTES_MAX} bytes`);
        throw this.#unreachable(cause, signal);
      }
      chunks.push(chunk);
    }
    return Buffer.concat(chunks).toString("utf8");
  }

  async *#chunksOf(response: IncomingMessage, signal: AbortSignal): AsyncIterable<Buffer> {
    try {
      yield* response as AsyncIterable<Buffer>;
    } catch (cause) {
      throw this.#unreachable(cause, signal);
    }
  }

  #unreachable(cause: unknown, signal: AbortSignal): Error {
    if (signal.aborted) return signal.reason as Error;
    if (cause instanceof ClusterError) return cause;
    const { address, target } = this.#endpoint;
    if (target.kind === "tls" && cause instanceof Error) return new TlsError(address, cause);
    return new DaemonUnreachableError(address, { cause });
  }
}

/** For a function that passes a request on, and adds options that every route takes. */
export function withOptions<R extends ApiRoute>(
  [options]: RequestArguments<R>,
  added: CommonOptions,
): RequestArguments<R> {
  return [{ ...options, ...added }] as RequestArguments<R>;
}

function isSuccess(status: number): boolean {
  return status >= 200 && status < 300;
}

/** Parses JSON and drops `null` properties; undefined for an empty text. */
export function parseResponse<T>(text: JsonText<T>): T {
  return (text === "" ? undefined : JSON.parse(text, withoutNulls)) as T;
}

function withoutNulls(_key: string, value: unknown): unknown {
  return value === null ? undefined : value;
}

function queryString(query: Query): string {
  const parameters = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) {
    for (const item of [value ?? []].flat()) parameters.append(key, String(item));
  }
  return parameters.size === 0 ? "" : `?${parameters.toString()}`;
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
