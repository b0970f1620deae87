/**
 * gRPC client for one node, dialled by address over mutual TLS. Reconnects within half a second,
 * because a restarted manager is back sooner than gRPC's default back-off would retry.
 */
import {
  type ChannelOptions,
  Client,
  type ClientDuplexStream,
  connectivityState,
  type ServiceError,
} from "@grpc/grpc-js";

import { onAbort } from "../async/signals.js";
import { UnavailableError } from "../errors/cluster-error.js";
import type { Clock } from "../ports/clock.js";
import { CancelQueue } from "./cancel-queue.js";
import { clientCredentials, type ClientTrust, SERVER_NAMES } from "./credentials.js";
import { DrainingClient } from "./draining-client.js";
import { fromServiceError, RemoteError, SlowAnswerError } from "./rpc-error.js";
import { bufferOf, type Codec, type StreamMethod, type UnaryMethod } from "./rpc-method.js";
import { DuplexStream, KEEP_WRITABLE, type RpcStream } from "./rpc-stream.js";

/** The largest message is a complete assignment set: 100,000 tasks and their templates. */
export const MESSAGE_LIMIT_BYTES = 32 * 1024 * 1024;

/** Default timeout: longer than an election, but short enough for an interactive command. */
const CALL_TIMEOUT_MS = 5_000;

const RECONNECT_FIRST_MS = 100;
const RECONNECT_LIMIT_MS = 500;
/**
 * Keepalive pings detect dead connections; streams have faster checks of their own. Not shorter: an
 * overloaded manager that answers pings late must not lose a thousand agents at once.
 */
const PING_PERIOD_MS = 5_000;
const PING_TIMEOUT_MS = 5_000;

const CHANNEL_OPTIONS: ChannelOptions = {
  "grpc.initial_reconnect_backoff_ms": RECONNECT_FIRST_MS,
  "grpc.max_reconnect_backoff_ms": RECONNECT_LIMIT_MS,
  "grpc.keepalive_timeout_ms": PING_TIMEOUT_MS,
  "grpc.max_send_message_length": MESSAGE_LIMIT_BYTES,
  "grpc.max_receive_message_length": MESSAGE_LIMIT_BYTES,
  // One connection per client: two clients may use different certificates for the same address.
  "grpc.use_local_subchannel_pool": 1,
  // Channelz would collect statistics of every message, which nothing reads.
  "grpc.enable_channelz": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.enable_retries": 0,
  "grpc.service_config_disable_resolution": 1,
};

export interface CallOptions {
  readonly signal?: AbortSignal;
  readonly timeoutMs?: number;
}

export interface ClientStream<Up, Down> extends RpcStream<Down, Up> {
  /** Half-closes the stream: the server may still send messages. */
  end(): void;
  /** Cancels the stream immediately. */
  cancel(): void;
}

export class RpcClient {
  /** `host:port` */
  readonly address: string;
  readonly #trust: ClientTrust;
  readonly #clock: Clock;
  readonly #callTimeoutMs: number;
  readonly #channelOptions: ChannelOptions;
  readonly #unsubscribe: () => void;
  readonly #resets = new CancelQueue();
  #client: DrainingClient | undefined;
  /** Clients that use a former certificate are kept here until their calls have ended. */
  readonly #replaced = new Set<DrainingClient>();
  #closed = false;

  constructor(options: {
    readonly address: string;
    readonly trust: ClientTrust;
    readonly clock: Clock;
    /** See `flow-control.ts`. The default is the standard window of HTTP/2. */
    readonly windowBytes?: number;
    /** `heartbeats`: the caller finds a dead connection itself. Default: `pings`. */
    readonly keepalive?: "pings" | "heartbeats";
    /** The timeout for calls without a timeout of their own. Default: 5 s. */
    readonly callTimeoutMs?: number;
  }) {
    const { keepalive = "pings", windowBytes } = options;
    this.#channelOptions = {
      ...CHANNEL_OPTIONS,
      "grpc.ssl_target_name_override":
        SERVER_NAMES[options.trust.kind === "peer" ? "peer" : "manager"],
      ...(keepalive === "pings" && { "grpc.keepalive_time_ms": PING_PERIOD_MS }),
      ...(windowBytes !== undefined && { "grpc-node.flow_control_window": windowBytes }),
    };
    this.address = options.address;
    this.#clock = options.clock;
    this.#callTimeoutMs = options.callTimeoutMs ?? CALL_TIMEOUT_MS;
    this.#trust = options.trust;
    this.#unsubscribe =
      "identity" in options.trust
        ? options.trust.identity.onRenewed(() => this.#replaceClient())
        : () => undefined;
  }

  /**
   * @throws RemoteError the error of the remote side, or `unavailable` if it did not respond
   * @throws the signal's reason when it is aborted
   */
  call<Request, Response>(
    method: UnaryMethod<Request, Response>,
    request: Request,
    options: CallOptions = {},
  ): Promise<Response> {
    const { signal, timeoutMs = this.#callTimeoutMs } = options;
    return new Promise<Response>((resolve, reject) => {
      signal?.throwIfAborted();
      let timedOut = false;
      const connection = this.#connect();
      const ended = connection.begin();
      const call = connection.client.makeUnaryRequest(
        method.path,
        serializer(method.request),
        (bytes: Buffer) => method.response.decode(bytes),
        request,
        (error: ServiceError | null, response?: Response) => {
          ended();
          timer.cancel();
          unlisten();
          if (error === null) resolve(response as Response);
          else if (signal?.aborted === true) reject(signal.reason as Error);
          else if (timedOut) reject(this.#timeoutError(connection.client, timeoutMs));
          else reject(fromServiceError(error, this.address));
        },
      );
      const cancel = (): void => {
        this.#resets.add(() => call.cancel());
      };
      // gRPC's own deadline uses the wall clock.
      const timer = this.#clock.after(timeoutMs, () => {
        timedOut = true;
        cancel();
      });
      const unlisten = onAbort(signal, cancel);
    });
  }

  /** The remote side may still execute the call. */
  #timeoutError(client: Client, timeoutMs: number): RemoteError {
    const { address } = this;
    const message = `${address}: no answer within ${timeoutMs} ms`;
    const state = client.getChannel().getConnectivityState(false);
    if (state === connectivityState.READY)
      return new SlowAnswerError("unavailable", message, { address });
    return new RemoteError("unavailable", message, { address });
  }

  /** Opens a bidirectional stream. Connection errors are thrown when its messages are read. */
  open<Up, Down>(
    method: StreamMethod<Up, Down>,
    options: Pick<CallOptions, "signal"> = {},
  ): ClientStream<Up, Down> {
    const { signal } = options;
    signal?.throwIfAborted();
    const connection = this.#connect();
    const call = connection.client.makeBidiStreamRequest(
      method.path,
      serializer(method.request),
      (bytes: Buffer) => method.response.decode(bytes),
    );
    const stream = new ClientDuplexStreamAdapter<Up, Down>(call, this.address, this.#resets);
    const unlisten = onAbort(signal, () => stream.cancel());
    onAbort(stream.ended, unlisten);
    const ended = connection.begin();
    onAbort(stream.ended, ended);
    return stream;
  }

  /** Calls in progress are not cancelled; use their signals for that. */
  close(): void {
    this.#closed = true;
    this.#unsubscribe();
    for (const { client } of this.#replaced) client.close();
    this.#client?.client.close();
    this.#client = undefined;
  }

  /** Calls in progress end on the connection that they began on. */
  #replaceClient(): void {
    const client = this.#client;
    if (client === undefined) return;
    this.#client = undefined;
    this.#replaced.add(client);
    client.drain(() => this.#replaced.delete(client));
  }

  #connect(): DrainingClient {
    if (this.#closed) throw new UnavailableError(`the connection to ${this.address} was closed`);
    if (this.address === "") throw new UnavailableError("the address of the manager is not known");
    this.#client ??= new DrainingClient(
      new Client(this.address, clientCredentials(this.#trust), this.#channelOptions),
    );
    return this.#client;
  }
}

class ClientDuplexStreamAdapter<Up, Down>
  extends DuplexStream<Down, Up>
  implements ClientStream<Up, Down>
{
  readonly #call: ClientDuplexStream<Up, Down>;
  readonly #cancel: () => void;

  constructor(call: ClientDuplexStream<Up, Down>, address: string, resets: CancelQueue) {
    const cancel = (): void => resets.add(() => call.cancel());
    super(call, { messages: received(call, address, cancel), endsOn: ["status", "error"] });
    this.#call = call;
    this.#cancel = cancel;
  }

  end(): void {
    this.#call.end();
  }

  cancel(): void {
    this.#cancel();
  }
}

/**
 * Registers the error listener immediately: an error that occurs before the first read would be
 * lost.
 */
function received<Up, Down>(
  call: ClientDuplexStream<Up, Down>,
  address: string,
  cancel: () => void,
): AsyncIterable<Down> {
  let failure: ServiceError | undefined;
  // The listener stays, because a second error without one would end the process.
  call.on("error", (error) => {
    failure ??= error as ServiceError;
  });
  return (async function* () {
    try {
      for await (const message of call.iterator(KEEP_WRITABLE)) yield message as Down;
    } catch (error) {
      if (failure === undefined) throw error;
    } finally {
      cancel(); // a consumer that stops reading ends the stream
    }
    if (failure !== undefined) throw fromServiceError(failure, address);
  })();
}

function serializer<T>(codec: Codec<T>): (message: T) => Buffer {
  return (message) => bufferOf(codec.encode(message));
}
