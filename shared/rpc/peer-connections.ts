/**
 * The connections of an RPC server. A peer is identified by its first call with a certificate; hosts
 * that join have none. Connections without an identified peer end soon, and the oldest of them as soon
 * as there are many, so that nobody without a certificate can keep the cluster's nodes out.
 */
import type { Socket } from "node:net";

import { TryAgainError } from "../errors/cluster-error.js";
import type { NodeId } from "../model/ids.js";
import type { Clock } from "../ports/clock.js";
import { SharedLimit } from "../shared-limit.js";

/** After the restart of a manager, some thousand agents connect at once. */
const UNIDENTIFIED_MAX = 4_096;
/** This is longer than joining takes. Nodes call as soon as they are connected. */
const UNIDENTIFIED_MS = 30_000;
/** A node has a connection for each tunnel (256 at most) and for each reader of its logs. */
const CONNECTIONS_PER_NODE_MAX = 1_024;

/**
 * Calls in progress; further ones wait. A manager that is not the leader forwards the requests of all
 * its clients on one connection.
 */
const CALLS_PER_CONNECTION_MAX = 1_024;

export interface ConnectionLimits {
  readonly callsPerConnection: number;
  readonly unidentified: number;
  readonly unidentifiedMs: number;
  readonly perNode: number;
}

export const DEFAULT_LIMITS: ConnectionLimits = {
  callsPerConnection: CALLS_PER_CONNECTION_MAX,
  unidentified: UNIDENTIFIED_MAX,
  unidentifiedMs: UNIDENTIFIED_MS,
  perNode: CONNECTIONS_PER_NODE_MAX,
};

interface Connection {
  readonly socket: Socket;
  /** Exempts the connection from the limits for unidentified peers. */
  readonly accept: () => void;
  nodeId?: NodeId;
}

/** What gRPC says about the connection of a call. */
export interface PeerAddress {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
}

export class PeerConnections {
  readonly #clock: Clock;
  readonly #limits: ConnectionLimits;
  readonly #connections = new Map<string, Connection>();
  readonly #unidentified: SharedLimit;
  readonly #countsByNode = new Map<NodeId, number>();

  constructor(clock: Clock, limits: ConnectionLimits) {
    this.#clock = clock;
    this.#limits = limits;
    this.#unidentified = new SharedLimit(limits.unidentified);
  }

  add(socket: Socket): void {
    const key = keyOf(socket);
    const end = (): void => void socket.destroy();
    const timer = this.#clock.after(this.#limits.unidentifiedMs, end);
    const accept = (): void => {
      timer.cancel();
      this.#unidentified.release(end);
    };
    const connection: Connection = { socket, accept };
    this.#connections.set(key, connection);
    socket.once("close", () => {
      accept();
      if (this.#connections.get(key) === connection) this.#connections.delete(key);
      if (connection.nodeId !== undefined) this.#count(connection.nodeId, -1);
    });
    this.#unidentified.occupy(end, 1);
  }

  /**
   * Called for every call of a node.
   * @throws TryAgainError the node has too many connections
   */
  identify(peer: PeerAddress, nodeId: NodeId): void {
    const connection = this.#connections.get(keyOf(peer));
    if (connection === undefined || connection.nodeId !== undefined) return;
    const count = this.#countsByNode.get(nodeId) ?? 0;
    if (count >= this.#limits.perNode)
      throw new TryAgainError(
        `node ${nodeId} has ${count} connections to this manager, the limit; end some of them`,
      );
    this.#count(nodeId, 1);
    connection.nodeId = nodeId;
    connection.accept();
  }

  /** Ends the connections that gRPC does not know: they have not sent a call. */
  close(): void {
    for (const { nodeId, socket } of this.#connections.values())
      if (nodeId === undefined) socket.destroy();
  }

  #count(nodeId: NodeId, change: 1 | -1): void {
    const count = (this.#countsByNode.get(nodeId) ?? 0) + change;
    if (count === 0) this.#countsByNode.delete(nodeId);
    else this.#countsByNode.set(nodeId, count);
  }
}

function keyOf({ remoteAddress = "", remotePort = 0 }: PeerAddress): string {
  return `${remoteAddress} ${remotePort}`;
}
