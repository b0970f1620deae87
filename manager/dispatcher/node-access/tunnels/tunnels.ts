/**
 * Connections from this manager to the container APIs of nodes (`worker/container-api/`): one
 * stream each, opened by the agent. Their number is limited, so that forgotten shells on one node
 * never prevent those on others.
 */
import { setMaxListeners } from "node:events";
import type { Duplex } from "node:stream";

import { TryAgainError, UnavailableError } from "../../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { RpcServer } from "../../../../shared/rpc/rpc-server.js";
import {
  CONNECT_TUNNEL,
  OPEN_TUNNEL,
  type TunnelChunk,
} from "../../../../shared/rpc/tunnel-rpc.js";
import { TunnelSocket } from "../../../../shared/rpc/tunnel-socket.js";
import {
  type AgentStreamProtocol,
  AgentStreams,
  type AgentStreamsOptions,
} from "../agent-streams.js";
import { BulkTunnels } from "./bulk-tunnels.js";

/** This is enough for a hundred shells on one node, with the further requests of each. */
const NODE_LIMIT = 256;
/** Each tunnel may hold a few hundred KiB while both ends are slow. */
const TOTAL_LIMIT = 1_024;

const PROTOCOL: AgentStreamProtocol<TunnelChunk, TunnelChunk> = {
  purpose: "tunnel",
  open: OPEN_TUNNEL,
  connect: CONNECT_TUNNEL,
  streamIdOf: ({ streamId = "" }) => (streamId === "" ? undefined : streamId),
};

/** `bulk`: for much data, with a connection of its own if the agent's release has them. */
export type TunnelContent = "messages" | "bulk";

export interface TunnelLimits {
  readonly perNode: number;
  readonly total: number;
}

export class Tunnels {
  readonly #agents: AgentStreams<TunnelChunk, TunnelChunk>;
  readonly bulk: BulkTunnels;
  readonly #limits: TunnelLimits;
  /** Open and opening connections by node. */
  readonly #counts = new Map<NodeId, number>();
  readonly #open = new Set<Duplex>();
  readonly #closing = new AbortController();

  constructor(
    options: AgentStreamsOptions,
    limits: TunnelLimits = { perNode: NODE_LIMIT, total: TOTAL_LIMIT },
  ) {
    this.#agents = new AgentStreams(PROTOCOL, options);
    this.bulk = new BulkTunnels(options.clock);
    this.#limits = limits;
    setMaxListeners(0, this.#closing.signal); // one per tunnel that is opening
  }

  /** @param access the same server, but refuses callers that are no manager any more */
  serveOn(server: Pick<RpcServer, "bulk" | "stream">, access: Pick<RpcServer, "unary">): void {
    this.#agents.serveOn(server, access);
    this.bulk.serveOn(server);
  }

  /** @throws TryAgainError there are too many; otherwise as `AgentStreams` */
  async open(nodeId: NodeId, content: TunnelContent = "messages"): Promise<Duplex> {
    this.#reserve(nodeId);
    try {
      const socket = await this.#connect(nodeId, content);
      this.#open.add(socket);
      socket.once("close", () => {
        this.#open.delete(socket);
        this.#release(nodeId);
      });
      return socket;
    } catch (error) {
      this.#release(nodeId);
      throw error;
    }
  }

  close(): void {
    const reason = new UnavailableError("this manager is stopping");
    this.#closing.abort(reason);
    for (const socket of this.#open) socket.destroy(reason);
  }

  async #connect(nodeId: NodeId, content: TunnelContent): Promise<Duplex> {
    const agent = await this.#agents.open(nodeId, this.#closing.signal);
    const socket = new TunnelSocket(agent);
    // A connection that breaks before it is used must not end the process.
    socket.on("error", () => undefined);
    const { bulk, streamId = "" } = agent.first;
    if (content !== "bulk" || bulk !== true) return socket;
    const request = (): void => agent.stream.send({ bulk: true });
    return await this.bulk.open({ nodeId, streamId }, socket, request);
  }

  #reserve(nodeId: NodeId): void {
    const nodeCount = this.#counts.get(nodeId) ?? 0;
    const total = [...this.#counts.values()].reduce((sum, count) => sum + count, 0);
    const { perNode, total: totalLimit } = this.#limits;
    if (nodeCount >= perNode)
      throw new TryAgainError(
        `this manager has ${nodeCount} connections to containers there, the limit; end some of them`,
      );
    if (total >= totalLimit)
      throw new TryAgainError(
        `this manager has ${total} connections to containers of other hosts, the limit; end some of them, or use another manager`,
      );
    this.#counts.set(nodeId, nodeCount + 1);
  }

  #release(nodeId: NodeId): void {
    const count = (this.#counts.get(nodeId) ?? 1) - 1;
    if (count === 0) this.#counts.delete(nodeId);
    else this.#counts.set(nodeId, count);
  }
}
