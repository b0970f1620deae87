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
import type {
  ApiRoute,
  JsonRoute,
  LineOf,
  ResponseOf,
  RouteWith,
} from "../../shared/docker-api/api-routes.js";
import type { JsonText } from "../../shared/docker-api/json-text.js";
import {
  type OptionsArgument,
  type Query,
  type RouteInput,
  routeUrl,
  splitRoute,
} from "../../shared/docker-api/route-request.js";
import { jsonLines } from "../../shared/engine/engine-messages.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { ERROR_CODE_HEADER } from "../../shared/errors/status-codes.js";
import { textLines } from "../../shared/text-lines.js";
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

interface CommonOptions {
  readonly headers?: Readonly<Record<string, string>>;
  /** Aborts this request only. */
  readonly signal?: AbortSignal;
}

/** A request body that is streamed. */
interface Upload {
  readonly content: Readable;
  readonly type: string;
}

export type RequestOptions<R extends ApiRoute> = RouteInput<R> &
  CommonOptions &
  (R extends RouteWith<"upload"> ? { readonly upload: Upload } : unknown);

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

/** The options of any route. */
interface SentOptions extends CommonOptions {
  readonly query?: Query;
  readonly body?: unknown;
  readonly upload?: Upload;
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
    const { content } = await this.#exchange(route, options);
    return (await this.#readText(content)) as JsonText<ResponseOf<R>>;
  }

  /** The lines of the response as received. @throws as `request`, also while they are read */
  async lines<R extends RouteWith<"lines">>(
    route: R,
    ...[options]: RequestArguments<R>
  ): Promise<AsyncIterable<JsonText<LineOf<R>>>> {
    const { content } = await this.#exchange(route, options);
    return textLines(content) as AsyncIterable<JsonText<LineOf<R>>>;
  }

  /** The parsed lines of the response. @throws as `lines`, and for a line that is not JSON */
  async jsonLines<R extends RouteWith<"lines">>(
    route: R,
    ...[options]: RequestArguments<R>
  ): Promise<AsyncIterable<LineOf<R>>> {
    const { content } = await this.#exchange(route, options);
    return jsonLines(content) as AsyncIterable<LineOf<R>>;
  }

  /** @throws as `request`, also while the content is read */
  download<R extends RouteWith<"download">>(
    route: R,
    ...[options]: RequestArguments<R>
  ): Promise<Download> {
    return this.#exchange(route, options);
  }

  /** Resolves if the request succeeds, and discards the response. @throws as `request` */
  async check<R extends RouteWith<"download">>(
    route: R,
    ...[options]: RequestArguments<R>
  ): Promise<void> {
    await this.#readText((await this.#exchange(route, options)).content);
  }

  /** Requests only the headers, with `HEAD` in place of `GET`. @throws as `request` */
  async head<R extends RouteWith<"download">>(
    route: R,
    ...[options]: RequestArguments<R>
  ): Promise<IncomingHttpHeaders> {
    const { content, headers } = await this.#exchange(route, options, "HEAD");
    await this.#readText(content);
    return headers;
  }

  /**
   * Turns the request into a connection, as for `docker exec`. Each direction ends by itself.
   * @throws as `request`
   */
  async hijack<R extends RouteWith<"connection">>(
    route: R,
    options: RouteInput<NoInfer<R>>,
  ): Promise<Duplex> {
    const { body } = options;
    const signal = this.#signal;
    signal.throwIfAborted();
    const text = body === undefined ? "" : JSON.stringify(body);
    const outgoing = request({
      createConnection: () => this.connect(),
      method: splitRoute(route).method,
      path: `/v${this.#apiVersion}${routeUrl(route, options)}`,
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
        this.#checkStatus(response, signal).then(() => {
          response.destroy();
          reject(new DaemonResponseError(500, "the daemon did not open a connection"));
        }, reject);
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

  async #exchange(
    route: ApiRoute,
    options: SentOptions = {},
    method = splitRoute(route).method,
  ): Promise<Download> {
    const signal =
      options.signal === undefined ? this.#signal : AbortSignal.any([this.#signal, options.signal]);
    signal.throwIfAborted();
    const response = await this.#send(method, routeUrl(route, options), { ...options, signal });
    await this.#checkStatus(response, signal);
    return { headers: response.headers, content: this.#chunksOf(response, signal) };
  }

  /** @throws DaemonResponseError */
  async #checkStatus(response: IncomingMessage, signal: AbortSignal): Promise<void> {
    const status = response.statusCode ?? 0;
    if (isSuccess(status)) return;
    const text = await this.#readText(this.#chunksOf(response, signal));
    const code = response.headers[ERROR_CODE_HEADER];
    throw new DaemonResponseError(status, errorMessageOf(text, response), code);
  }

  async #send(
    method: string,
    url: string,
    options: SentOptions & { readonly signal: AbortSignal },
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
        path: this.#versionPrefix + url,
        headers: {
          ...options.headers,
          ...(options.upload && { "content-type": options.upload.type }),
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
      if (options.upload === undefined) outgoing.end(body);
      else options.upload.content.on("error", reject).pipe(outgoing);
    });
  }

  async #readText(content: AsyncIterable<Buffer>): Promise<string> {
    const chunks: Buffer[] = [];
    let size = 0;
    for await (const chunk of content) {
      size += chunk.length;
      if (size > RESPONSE_BYTES_MAX) {
        const cause = new Error(`the response exceeds ${RESPONSE_BYTES_MAX} bytes`);
        throw this.#unreachable(cause, this.#signal);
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
