/**
 * Closes the connection that has been idle longest once there are many, so that forgotten clients never
 * keep new ones out.
 */
import type { Server } from "node:http";
import type { Duplex } from "node:stream";

import { SharedLimit } from "../../shared/shared-limit.js";

/** Each client keeps a few idle connections. This is half of the server's limit, so the other half is left for requests. */
const IDLE_CONNECTIONS_MAX = 4_096;

interface Connection {
  readonly end: () => void;
  /** The number of unanswered requests. A client may send several before the first response. */
  requests: number;
}

export function limitIdleConnections(server: Server, max = IDLE_CONNECTIONS_MAX): void {
  const idle = new SharedLimit(max);
  const connections = new WeakMap<Duplex, Connection>();
  server.on("connection", (socket: Duplex) => {
    const end = (): void => void socket.destroy();
    connections.set(socket, { end, requests: 0 });
    socket.once("close", () => idle.release(end));
    idle.occupy(end, 1);
  });
  server.on("request", ({ socket }, response) => {
    const connection = connections.get(socket);
    if (connection === undefined) return;
    connection.requests++;
    idle.release(connection.end);
    response.once("close", () => {
      connection.requests--;
      if (connection.requests === 0 && !socket.destroyed) idle.occupy(connection.end, 1);
    });
  });
  server.on("upgrade", ({ socket }) => {
    const connection = connections.get(socket);
    if (connection !== undefined) idle.release(connection.end);
  });
}
