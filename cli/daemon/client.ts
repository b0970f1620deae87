/** HTTP client for the Docker API of skepd, over a unix socket, TCP or SSH. */
import {
  type ClientRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  request,
  type RequestOptions as HttpOptions,
} from "node:http";
import type { Duplex, Readable } from "node:stream";

import type {
  ApiRoute,
  JsonRoute,
  LineOf,
  ResponseOf,
  RouteWith,
} from "../../shared/api-routes.js";
import { onAbort } from "../../shared/async/signals.js";
import type { JsonText } from "../../shared/docker-api/json-text.js";
import { jsonLines } from "../../shared/engine/engine-messages.js";
import type { Clock } from "../../shared/ports/clock.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import {
  type OptionsArgument,
  type Query,
  type RouteInput,
  routeUrl,
  splitRoute,
} from "../../shared/route-request.js";
import { textLines } from "../../shared/text-lines.js";
import { DaemonResponseError } from "../errors.js";
import { type ConnectionOptions, Connector } from "./connection.js";
import type { Endpoint } from "./endpoint.js";
import { Failover, newRequestId, NO_RETRY, type RetryPolicy } from "./failover.js";
import { ResponseReader } from "./response-reader.js";
import { USER_AGENT } from "./user-agent.js";

/** Docker API version of all requests, which every release serves; `DOCKER_API_VERSION` overrides it. */
export const API_VERSION = "1.50";

const HTTP_UNAVAILABLE = 503;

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
  /** If this is empty, the daemon uses its newest version. */
  readonly apiVersion: string;
  /** Aborts every request. */
  readonly signal: AbortSignal;
  /** Sent with every request. */
  readonly headers?: CommonOptions["headers"];
  readonly clock?: Clock;
  /** By default, no request is repeated. */
  readonly retry?: RetryPolicy;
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

export type Hijacked = Duplex & { readonly headers: IncomingHttpHeaders };

export class Client {
  readonly #options: ClientOptions;
  readonly #connector: Connector;
  readonly #failover: Failover;
  #socketWait: Promise<void> | undefined;
  #daemonTimeMs: number | undefined;

  /** @param parent a client whose connections this client shares */
  constructor(options: ClientOptions, parent?: Client) {
    const { clock = systemClock, connection, endpoint } = options;
    this.#options = options;
    this.#connector = parent ? parent.#connector : new Connector(endpoint, connection);
    const { link } = this.#connector;
    this.#failover = parent ? parent.#failover : new Failover({ clock, link });
    if (parent) this.#socketWait = parent.#socketWait;
  }

  /** Returns a client on the same connections, with further headers or with another signal. */
  with({ headers, signal = this.#options.signal }: CommonOptions): Client {
    const options = this.#options;
    return new Client({ ...options, headers: { ...options.headers, ...headers }, signal }, this);
  }

  /** A client on the same connections, which repeats its requests by another policy. */
  withRetry(retry: RetryPolicy): Client {
    return new Client({ ...this.#options, retry }, this);
  }

  get retry(): RetryPolicy {
    return this.#options.retry ?? NO_RETRY;
  }

  get address(): string {
    return this.#options.endpoint.address;
  }

  get apiVersion(): string {
    return this.#options.apiVersion;
  }

  /** The daemon's wall clock at its latest answer, rounded down to a second. */
  get daemonTimeMs(): number | undefined {
    return this.#daemonTimeMs;
  }

  get #versionPrefix(): string {
    return this.apiVersion === "" ? "" : `/v${this.apiVersion}`;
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
    return (await this.#exchange(route, options, readWhole)).text as JsonText<ResponseOf<R>>;
  }

  /** The lines of the response as received. @throws as `request`, also while they are read */
  async lines<R extends RouteWith<"lines">>(
    route: R,
    ...[options]: RequestArguments<R>
  ): Promise<AsyncIterable<JsonText<LineOf<R>>>> {
    const { content } = await this.#exchange(route, options, readStreamed);
    return textLines(content) as AsyncIterable<JsonText<LineOf<R>>>;
  }

  /** The parsed lines of the response. @throws as `lines`, and for a line that is not JSON */
  async jsonLines<R extends RouteWith<"lines">>(
    route: R,
    ...[options]: RequestArguments<R>
  ): Promise<AsyncIterable<LineOf<R>>> {
    const { content } = await this.#exchange(route, options, readStreamed);
    return jsonLines(content) as AsyncIterable<LineOf<R>>;
  }

  /** @throws as `request`, also while the content is read */
  download<R extends RouteWith<"download">>(
    route: R,
    ...[options]: RequestArguments<R>
  ): Promise<Download> {
    return this.#exchange(route, options, readStreamed);
  }

  /** Resolves if the request succeeds, and discards the response. @throws as `request` */
  async check<R extends RouteWith<"download">>(
    route: R,
    ...[options]: RequestArguments<R>
  ): Promise<void> {
    await this.#exchange(route, options, readWhole);
  }

  /** Requests only the headers, with `HEAD` in place of `GET`. @throws as `request` */
  async head<R extends RouteWith<"download">>(
    route: R,
    ...[options]: RequestArguments<R>
  ): Promise<IncomingHttpHeaders> {
    return (await this.#exchange(route, options, readWhole, "HEAD")).headers;
  }

  /**
   * Turns the request into a connection, as for `docker exec`. Each direction ends by itself.
   * @throws as `request`
   */
  async hijack<R extends RouteWith<"connection">>(
    route: R,
    options: RouteInput<NoInfer<R>>,
  ): Promise<Hijacked> {
    const send = (): Promise<Hijacked> => this.#upgrade(route, options);
    return await this.#failover.request(route, send, {
      ...this.retry,
      signal: this.#options.signal,
    });
  }

  /**
   * Repeats work that can begin again as a whole, such as a push, after the loss of a manager. A
   * single upload cannot be repeated, because its stream has been consumed.
   */
  repeatAfterLoss<T>(work: () => Promise<T>): Promise<T> {
    return this.#failover.transfer(work, () => this.request("GET /swarm"));
  }

  async #upgrade(route: ApiRoute, options: SentOptions): Promise<Hijacked> {
    const { body } = options;
    const { endpoint, headers, signal } = this.#options;
    signal.throwIfAborted();
    const reader = new ResponseReader(endpoint, signal);
    const text = body === undefined ? "" : JSON.stringify(body);
    const outgoing = request({
      createConnection: () => this.connect(),
      method: splitRoute(route).method,
      path: this.#versionPrefix + routeUrl(route, options),
      headers: {
        "user-agent": USER_AGENT,
        ...headers,
        connection: "Upgrade",
        upgrade: "tcp",
        ...(text !== "" && { "content-type": "application/json" }),
        "content-length": Buffer.byteLength(text),
      },
    });
    const unlisten = onAbort(signal, () => outgoing.destroy(signal.reason as Error));
    return await new Promise<Hijacked>((resolve, reject) => {
      outgoing.on("upgrade", (response, socket, head) => {
        if (head.length > 0) socket.unshift(head);
        // An error is followed by the end of the connection.
        socket.on("error", () => undefined);
        socket.once(
          "close",
          onAbort(signal, () => socket.destroy(signal.reason as Error)),
        );
        this.#connector.link?.keep(socket);
        resolve(Object.assign(socket, { headers: response.headers }));
      });
      outgoing.on("response", (response) => {
        this.#observe(response);
        reader.checkStatus(response).then(() => {
          response.destroy();
          reject(new DaemonResponseError(500, "the daemon did not open a connection"));
        }, reject);
      });
      outgoing.on("error", (cause) => reject(reader.explain(cause)));
      outgoing.end(text);
    }).finally(unlisten);
  }

  /** A connection without any request. Each direction ends by itself. */
  connect(): Duplex {
    return this.#connector.open("halves");
  }

  /** A request on the connections of this client, whose path and errors are the caller's. */
  open({ headers, ...options }: HttpOptions): ClientRequest {
    const { target } = this.#options.endpoint;
    return request({
      host: "skepd",
      ...(target.kind === "unix" && { socketPath: target.socketPath }),
      ...("host" in target && { host: target.host, port: target.port ?? null }),
      agent: this.#connector.agent,
      ...options,
      headers: {
        "user-agent": USER_AGENT,
        ...this.#options.headers,
        ...(headers as OutgoingHttpHeaders),
      },
    }).on("response", (response) => this.#observe(response));
  }

  close(): void {
    this.#failover.close();
    this.#connector.close();
  }

  #observe({ headers: { date = "" }, statusCode }: IncomingMessage): void {
    this.#daemonTimeMs = Date.parse(date) || undefined;
    // The manager may be cut off from the other managers, or may have been demoted.
    if (statusCode === HTTP_UNAVAILABLE) this.#connector.link?.suspect();
  }

  async #exchange<T>(
    route: ApiRoute,
    options: SentOptions | undefined,
    read: (response: IncomingMessage, reader: ResponseReader) => T | Promise<T>,
    method = splitRoute(route).method,
  ): Promise<T> {
    const { endpoint, signal: own } = this.#options;
    const signal = options?.signal === undefined ? own : AbortSignal.any([own, options.signal]);
    signal.throwIfAborted();
    const reader = new ResponseReader(endpoint, signal);
    const id = this.retry.waits === "never" ? {} : newRequestId();
    const sent = { ...options, headers: { ...id, ...options?.headers }, signal };
    const send = async (): Promise<T> => {
      const response = await this.#send(method, routeUrl(route, sent), sent, reader);
      await reader.checkStatus(response);
      return await read(response, reader);
    };
    return await this.#failover.request(route, send, { ...this.retry, signal });
  }

  async #send(
    method: string,
    url: string,
    options: SentOptions & { readonly signal: AbortSignal },
    reader: ResponseReader,
  ): Promise<IncomingMessage> {
    const body = options.body === undefined ? undefined : JSON.stringify(options.body);
    const { target } = this.#options.endpoint;
    if (target.kind === "unix") {
      // The wait comes before the request, because a streamed body cannot be sent twice.
      await (this.#socketWait ??= this.#options.waitForSocket?.(target.socketPath));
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
      outgoing.on("error", (cause) => reject(reader.explain(cause)));
      if (options.upload === undefined) outgoing.end(body);
      else options.upload.content.on("error", reject).pipe(outgoing);
    });
  }
}

async function readWhole(
  response: IncomingMessage,
  reader: ResponseReader,
): Promise<{ headers: IncomingHttpHeaders; text: string }> {
  return { headers: response.headers, text: await reader.text(response) };
}

function readStreamed(response: IncomingMessage, reader: ResponseReader): Download {
  return { headers: response.headers, content: reader.chunks(response) };
}

/** Adds options that every route takes, for a function that passes a request on. */
export function withOptions<R extends ApiRoute>(
  [options]: RequestArguments<R>,
  added: CommonOptions,
): RequestArguments<R> {
  return [{ ...options, ...added }] as RequestArguments<R>;
}

/** Parses JSON and drops `null` properties; undefined for an empty text. */
export function parseResponse<T>(text: JsonText<T>): T {
  if (text === "") return undefined as T;
  // A reviver makes parsing several times slower.
  return (text.includes("null") ? JSON.parse(text, withoutNulls) : JSON.parse(text)) as T;
}

function withoutNulls(_key: string, value: unknown): unknown {
  return value === null ? undefined : value;
}
