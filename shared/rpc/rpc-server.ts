/**
 * gRPC server with mutual TLS. An interceptor authorizes every call according to the declaration of
 * its method. Handlers receive the authenticated caller and throw `ClusterError`s.
 */
import type { PeerCertificate, TLSSocket } from "node:tls";

import {
  logVerbosity,
  type sendUnaryData,
  Server,
  type ServerDuplexStream,
  ServerInterceptingCall,
  type ServerInterceptingCallInterface,
  type ServerUnaryCall,
  setLogVerbosity,
} from "@grpc/grpc-js";

import { Wakeup } from "../async/wakeup.js";
import { assert } from "../errors/assert.js";
import { ClusterError, UnavailableError } from "../errors/cluster-error.js";
import type { ClusterId, NodeId } from "../model/ids.js";
import type { Clock } from "../ports/clock.js";
import type { Logger } from "../ports/logger.js";
import { BulkServer } from "./bulk-connection.js";
import { addressOfPeer, authenticatePeer, authorize, type Caller } from "./caller.js";
import { NodeServerCredentials } from "./credentials.js";
import { enlargeWindow, limitMessages, pausePings, peerCertificateOf } from "./flow-control.js";
import { HandshakeQueue } from "./handshake-queue.js";
import { formatHostPort, type HostPort } from "./host-port.js";
import { type ConnectionLimits, DEFAULT_LIMITS, PeerConnections } from "./peer-connections.js";
import { MESSAGE_LIMIT_BYTES } from "./rpc-client.js";
import { type GrpcStatus, toGrpcStatus } from "./rpc-error.js";
import {
  bufferOf,
  type Codec,
  type RpcMethod,
  type StreamMethod,
  type UnaryMethod,
} from "./rpc-method.js";
import { DuplexStream, type RpcStream } from "./rpc-stream.js";
import { TcpListener } from "./tcp-listener.js";
import { type CertifiedNode, type IdentitySource, readNodeCertificate } from "./tls-identity.js";

export type UnaryHandler<Request, Response> = (
  request: Request,
  caller: Caller,
) => Promise<Response>;

/** The stream ends when the promise settles; a thrown error becomes its status. */
export type StreamHandler<Up, Down> = (
  stream: RpcStream<Up, Down>,
  caller: Caller,
) => Promise<void>;

/** @param peer the authenticated node, and the id of the stream that it connects for */
export type BulkHandler = (
  socket: TLSSocket,
  peer: { readonly nodeId: NodeId; readonly streamId: string },
) => void;

/**
 * Sessions of agents are not pinged, so that the end of one means that the host closed it, not that
 * its heartbeats were missing.
 */
const PING_PERIOD_MS = 10_000;
const PING_TIMEOUT_MS = 10_000;
/** Callers without a certificate send a join token, a certificate request and a node's id. */
const OPEN_MESSAGE_LIMIT_BYTES = 64 * 1024;
/** Anyone can cause a rejection, so only this many are logged. */
const REJECTIONS_LOGGED_PER_SECOND = 10;

// gRPC reports everything as errors, too; its own log lines on standard error would mix with the
// output of commands.
setLogVerbosity(logVerbosity.NONE);

export class RpcServer {
  readonly #server: Server;
  readonly #credentials: NodeServerCredentials;
  readonly #bulk: BulkServer;
  readonly #onBulk = new Map<string | undefined, BulkHandler>();
  readonly #methods = new Map<string, RpcMethod>();
  readonly #clusterId: ClusterId;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #connections: PeerConnections;
  readonly #handshakes = new HandshakeQueue();
  readonly #listeners = new Set<TcpListener>();
  #rejections = { secondMs: 0, count: 0 };

  constructor(options: {
    readonly identity: IdentitySource;
    readonly clock: Clock;
    readonly logger: Logger;
    readonly limits?: ConnectionLimits;
    /** `peers`: no manager runs here, so clients that look for one cannot connect. Default: `all`. */
    readonly serves?: "all" | "peers";
  }) {
    const { limits = DEFAULT_LIMITS, serves = "all" } = options;
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#clusterId = readNodeCertificate(options.identity.current.certificatePem).clusterId;
    this.#credentials = new NodeServerCredentials(options.identity, serves);
    this.#bulk = new BulkServer(options.identity, (socket) => this.#acceptBulk(socket));
    this.#connections = new PeerConnections(options.clock, limits);
    // Channelz stays on: without it, `forceShutdown` leaves these connections open.
    this.#server = new Server({
      "grpc.max_send_message_length": MESSAGE_LIMIT_BYTES,
      "grpc.max_receive_message_length": MESSAGE_LIMIT_BYTES,
      "grpc.max_concurrent_streams": limits.callsPerConnection,
      "grpc.keepalive_time_ms": PING_PERIOD_MS,
      "grpc.keepalive_timeout_ms": PING_TIMEOUT_MS,
      interceptors: [(method, call) => this.#intercept(method.path, call)],
    });
  }

  unary<Request, Response>(
    method: UnaryMethod<Request, Response>,
    handler: UnaryHandler<Request, Response>,
  ): void {
    this.#methods.set(method.path, method);
    this.#server.register<Request, Response>(
      method.path,
      (call: ServerUnaryCall<Request, Response>, respond: sendUnaryData<Response>) => {
        this.#respond(method, () => handler(call.request, authorizedContext(call).caller), {
          done: (response) => respond(null, response),
          failed: (status) => respond(status),
        });
      },
      ...codecs(method),
      "unary",
    );
  }

  stream<Up, Down>(method: StreamMethod<Up, Down>, handler: StreamHandler<Up, Down>): void {
    this.#methods.set(method.path, method);
    this.#server.register<Up, Down>(
      method.path,
      (call: ServerDuplexStream<Up, Down>) => {
        const stream = new DuplexStream<Up, Down>(call, {
          messages: received(call),
          endsOn: ["cancelled", "finish"],
        });
        const handle = async (): Promise<void> => {
          const { caller, base } = authorizedContext(call);
          const resumePings = method.keepalive && pausePings(base);
          await handler(stream, caller).finally(resumePings);
        };
        this.#respond(method, handle, {
          done: () => call.end(),
          failed: (status) => call.emit("error", status),
        });
      },
      ...codecs(method),
      "bidi",
    );
  }

  /** Sets the handler of bulk connections (`bulk-connection.ts`) for one stream id, or for all others. */
  bulk(handler: BulkHandler, streamId?: string): void {
    this.#onBulk.set(streamId, handler);
  }

  /**
   * @returns the port that was chosen if the address has port 0
   * @throws UnavailableError cannot listen on the address
   */
  async listen(address: HostPort): Promise<number> {
    const injector = this.#server.createConnectionInjector(this.#credentials);
    const listener = new TcpListener((socket) => {
      this.#connections.add(socket);
      // Without a listener a reset before the handshake would end the process.
      socket.on("error", () => undefined);
      // Clients speak first. Until then a connection needs a tenth of the memory of one with TLS.
      socket.once("readable", () => {
        if (socket.readableLength === 0) socket.destroy();
        else
          this.#handshakes.add(() => {
            if (!socket.destroyed && !this.#bulk.take(socket)) injector.injectConnection(socket);
          });
      });
    }, this.#logger);
    this.#listeners.add(listener);
    try {
      return await listener.listen(address);
    } catch (cause) {
      const reason = `cannot listen on ${formatHostPort(address)}: ${(cause as Error).message}`;
      throw new UnavailableError(reason, { cause });
    }
  }

  /** Closes all connections immediately. */
  close(): void {
    this.#credentials.close();
    for (const listener of this.#listeners) listener.close();
    this.#bulk.close();
    this.#server.forceShutdown();
    this.#connections.close();
  }

  /** Authorizes every call. */
  #intercept(path: string, call: ServerInterceptingCallInterface): ServerInterceptingCall {
    const method = this.#methods.get(path);
    if (method === undefined || method.callers === "anyone")
      limitMessages(call, OPEN_MESSAGE_LIMIT_BYTES);
    // gRPC responds with UNIMPLEMENTED.
    if (method === undefined) return new ServerInterceptingCall(call);
    try {
      const caller = this.#callerOf(call);
      authorize(method, caller);
      if (caller.node !== undefined)
        this.#connections.identify(call.getConnectionInfo(), caller.node.nodeId);
      if (method.content === "bulk") enlargeWindow(call);
      return new AuthorizedCall(call, caller);
    } catch (error) {
      // Nothing may be thrown from here: it would end the process. Without a `ClusterError` the
      // connection was lost while its certificate was read, or there is a bug.
      this.#logRejection(path, call.getConnectionInfo().remoteAddress, error);
      return new ServerInterceptingCall(call, {
        start: () => {
          call.sendStatus(toGrpcStatus(error));
        },
      });
    }
  }

  #logRejection(method: string, peer: string | undefined, error: unknown): void {
    const secondMs = Math.floor(this.#clock.nowMs() / 1_000) * 1_000;
    if (this.#rejections.secondMs !== secondMs) this.#rejections = { secondMs, count: 0 };
    if (++this.#rejections.count > REJECTIONS_LOGGED_PER_SECOND) return;
    const reason = error instanceof ClusterError ? error.message : error;
    this.#logger.warn({ method, peer, reason }, "call rejected");
  }

  #callerOf(call: ServerInterceptingCallInterface): Caller {
    const address = addressOfPeer(call.getPeer());
    const certificate = peerCertificateOf(call);
    if (certificate === undefined) return { address };
    return { address, node: this.#authenticate(certificate) };
  }

  #authenticate(certificate: PeerCertificate): CertifiedNode {
    const expected = { clusterId: this.#clusterId, nowWallMs: this.#clock.wallMs() };
    return authenticatePeer(certificate, expected);
  }

  #acceptBulk(socket: TLSSocket): void {
    try {
      const { nodeId } = this.#authenticate(socket.getPeerCertificate());
      this.#connections.identify(socket, nodeId);
      const streamId = (socket as { servername?: string }).servername ?? "";
      const handler = this.#onBulk.get(streamId) ?? this.#onBulk.get(undefined);
      if (handler === undefined) socket.destroy();
      else handler(socket, { nodeId, streamId });
    } catch (error) {
      this.#logRejection("bulk connection", socket.remoteAddress, error);
      socket.destroy();
    }
  }

  #respond<Response>(
    method: RpcMethod,
    work: () => Promise<Response>,
    respond: {
      readonly done: (response: Response) => void;
      readonly failed: (status: GrpcStatus) => void;
    },
  ): void {
    // This also catches errors that a handler throws synchronously.
    Promise.resolve()
      .then(work)
      .then(respond.done, (error: unknown) => {
        if (!(error instanceof ClusterError)) {
          this.#logger.error({ method: method.path, error }, "call failed with an internal error");
        }
        respond.failed(toGrpcStatus(error));
      })
      .catch((error: unknown) => {
        this.#logger.error({ method: method.path, error }, "failed to respond to a call");
      });
  }
}

/**
 * An authorized call. Stores the caller, because parsing the certificate again would take longer
 * than most calls.
 */
class AuthorizedCall extends ServerInterceptingCall {
  readonly #context: AuthorizedContext;

  constructor(call: ServerInterceptingCallInterface, caller: Caller) {
    super(call);
    this.#context = { caller, base: call };
  }

  override getAuthContext(): AuthorizedContext {
    return this.#context;
  }
}

/** Replaces gRPC's own context in handlers. */
interface AuthorizedContext extends AuthContext {
  readonly caller: Caller;
  readonly base: ServerInterceptingCallInterface;
}

type AuthContext = ReturnType<ServerInterceptingCallInterface["getAuthContext"]>;

/** gRPC gets a handler's context from the outermost interceptor, which is ours. */
function authorizedContext(call: { getAuthContext(): AuthContext }): AuthorizedContext {
  const context = call.getAuthContext();
  assert("caller" in context, "a handler was called without the interceptor");
  return context as AuthorizedContext;
}

/**
 * Ends without an error if the client has disconnected. Does not use Node's own iterator, which
 * destroys the stream when an error is emitted on it. gRPC uses that error to send the status of a
 * failed call, so unsent messages, and the status, would be lost.
 */
function received<Up>(call: ServerDuplexStream<Up, unknown>): AsyncIterable<Up> {
  const over = new AbortController();
  const wakeup = new Wakeup();
  call.on("readable", () => wakeup.wake());
  for (const event of ["end", "error", "close", "cancelled"]) {
    call.on(event, () => {
      over.abort();
      wakeup.wake();
    });
  }
  return (async function* () {
    for (;;) {
      const message = call.read() as Up | null;
      if (message !== null) yield message;
      else if (over.signal.aborted) return;
      else await wakeup.wait();
    }
  })();
}

function codecs<Request, Response>(method: {
  readonly request: Codec<Request>;
  readonly response: Codec<Response>;
}): [(response: Response) => Buffer, (bytes: Buffer) => Request] {
  return [
    (response) => bufferOf(method.response.encode(response)),
    (bytes) => method.request.decode(bytes),
  ];
}
