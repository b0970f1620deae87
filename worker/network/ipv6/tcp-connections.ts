/** The TCP connections of the IPv6 proxy. Each has a second one, to the same port on IPv4. */
import { connect, type Socket } from "node:net";

import { MINUTE_MS } from "../../../shared/core/time.js";

/** Keepalive probes find the clients that have vanished without closing their connection. */
const KEEP_ALIVE_MS = 10 * MINUTE_MS;

export interface TcpOptions {
  /** The IPv4 address to connect to. */
  readonly target: string;
  readonly connectionsMax: number;
  /** How long a connection may be silent after one side has closed it. */
  readonly halfClosedMs: number;
  readonly report: (problem: string) => void;
}

export class TcpConnections {
  readonly #options: TcpOptions;
  readonly #countByPort = new Map<number, number>();
  #count = 0;

  constructor(options: TcpOptions) {
    this.#options = options;
  }

  get count(): number {
    return this.#count;
  }

  /** @param client must allow half-open connections */
  accept(client: Socket, port: number): void {
    const { connectionsMax, halfClosedMs, report, target } = this.#options;
    // A port gets only as many connections as remain free, so that it cannot block the others.
    if ((this.#countByPort.get(port) ?? 0) >= connectionsMax - this.#count) {
      report(`port ${port}/tcp has too many connections, and resets new ones`);
      reset(client.on("error", () => undefined));
      return;
    }
    const upstream = connect({ host: target, port, allowHalfOpen: true, noDelay: true });
    const sockets = [client.setNoDelay().setKeepAlive(true, KEEP_ALIVE_MS), upstream];
    let open = sockets.length;
    this.#add(port, 1);
    for (const socket of sockets) {
      socket.on("error", () => sockets.forEach(reset));
      socket.on("timeout", () => sockets.forEach(reset));
      socket.on("end", () => sockets.forEach((side) => side.setTimeout(halfClosedMs)));
      socket.on("close", () => {
        open--;
        if (open === 0) this.#add(port, -1);
      });
    }
    client.pipe(upstream).pipe(client);
  }

  #add(port: number, change: number): void {
    this.#count += change;
    this.#countByPort.set(port, (this.#countByPort.get(port) ?? 0) + change);
  }
}

/** An orderly close would look like the end of the data. */
function reset(socket: Socket): void {
  // Node.js cannot reset a socket that it is shutting down, and would leak it.
  if (socket.destroyed || socket.connecting || socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}
