/**
 * Opens tunnels to the managers that ask for them. A connection is kept for a while, because one
 * command of a user needs several tunnels, and each connection a handshake.
 */
import type { Duplex } from "node:stream";

import { whenAborted } from "../../shared/async/signals.js";
import type { Clock, Timer } from "../../shared/ports/clock.js";
import { bindToStream, openBulkConnection } from "../../shared/rpc/bulk-connection.js";
import { BULK_WINDOW_BYTES } from "../../shared/rpc/flow-control.js";
import { RpcClient } from "../../shared/rpc/rpc-client.js";
import type { StreamTarget } from "../../shared/rpc/stream-target.js";
import type { IdentitySource } from "../../shared/rpc/tls-identity.js";
import { OPEN_TUNNEL, type TunnelChunk } from "../../shared/rpc/tunnel-rpc.js";
import { TunnelSocket } from "../../shared/rpc/tunnel-socket.js";

/** A connection is kept for this long after its last tunnel. */
const IDLE_MS = 30_000;

export interface TunnelConnectorOptions {
  readonly identity: IdentitySource;
  readonly clock: Clock;
  /** Serves the manager's requests on a new tunnel. */
  readonly accept: (socket: Duplex) => void;
}

interface ManagerConnection {
  readonly client: RpcClient;
  tunnels: number;
  idleTimer?: Timer;
}

export class TunnelConnector {
  readonly #options: TunnelConnectorOptions;
  readonly #connections = new Map<string, ManagerConnection>();
  readonly #sockets = new Set<Duplex>();
  #state: "open" | "closed" = "open";

  constructor(options: TunnelConnectorOptions) {
    this.#options = options;
  }

  connect(target: StreamTarget): void {
    if (this.#state === "closed") return;
    const { address, streamId } = target;
    const connection = this.#connectionTo(address);
    const stream = connection.client.open(OPEN_TUNNEL);
    stream.send({ streamId, bulk: true });
    const messages = stream.messages[Symbol.asyncIterator]();
    const first = messages.next();
    const socket = new TunnelSocket({
      stream,
      messages: startingWith(first, messages),
      close: () => stream.end(),
      cancel: () => stream.cancel(),
    });
    connection.tunnels++;
    this.#sockets.add(socket);
    // The server has a listener only while it handles a request.
    socket.on("error", () => undefined);
    socket.once("close", () => {
      this.#sockets.delete(socket);
      connection.tunnels--;
      if (connection.tunnels === 0) this.#closeWhenIdle(address, connection);
    });
    first.then(
      ({ done, value }) => {
        if (done !== true && value.bulk === true) this.#openBulk(target, socket);
        else this.#options.accept(socket);
      },
      (error: unknown) => socket.destroy(error as Error),
    );
  }

  /** Resolves when `signal` aborts, which ends all tunnels. */
  async run(signal: AbortSignal): Promise<void> {
    await whenAborted(signal);
    this.#state = "closed";
    for (const socket of this.#sockets) socket.destroy(signal.reason as Error);
    for (const { client, idleTimer } of this.#connections.values()) {
      idleTimer?.cancel();
      client.close();
    }
    this.#connections.clear();
  }

  #openBulk(target: StreamTarget, stream: Duplex): void {
    const { accept, identity } = this.#options;
    bindToStream(openBulkConnection(target, identity.current, accept), stream);
  }

  #connectionTo(address: string): ManagerConnection {
    const { clock, identity } = this.#options;
    const trust = { kind: "member", identity } as const;
    const connection = this.#connections.get(address) ?? {
      client: new RpcClient({ address, trust, clock, windowBytes: BULK_WINDOW_BYTES }),
      tunnels: 0,
    };
    connection.idleTimer?.cancel();
    this.#connections.set(address, connection);
    return connection;
  }

  #closeWhenIdle(address: string, connection: ManagerConnection): void {
    if (this.#state === "closed") return;
    connection.idleTimer = this.#options.clock.after(IDLE_MS, () => {
      this.#connections.delete(address);
      connection.client.close();
    });
  }
}

/** @param first the next message of `rest`, already requested */
function startingWith(
  first: Promise<IteratorResult<TunnelChunk>>,
  rest: AsyncIterator<TunnelChunk>,
): AsyncIterator<TunnelChunk> {
  let pending: typeof first | undefined = first;
  return {
    next: () => {
      const next = pending ?? rest.next();
      pending = undefined;
      return next;
    },
  };
}
