/** What users read and change on other nodes through this manager: logs and containers. */
import type { RpcServer } from "../../../shared/rpc/rpc-server.js";
import type { StoreAccess } from "../../store/store-access.js";
import type { AgentStreamsOptions } from "./agent-streams.js";
import { LogReader } from "./logs/log-reader.js";
import { LOG_STREAMS, type LogStreams } from "./logs/log-streams.js";
import { MessageStreams } from "./message-streams.js";
import { Tunnels } from "./tunnels/tunnels.js";
import { UsageReader } from "./tunnels/usage-reader.js";

export interface NodeAccessOptions extends AgentStreamsOptions {
  readonly store: StoreAccess;
}

export class NodeAccess {
  readonly logs: LogReader;
  readonly tunnels: Tunnels;
  readonly usage: UsageReader;
  readonly #logStreams: LogStreams;

  constructor({ store, random, ...options }: NodeAccessOptions) {
    const { clock } = options;
    this.#logStreams = new MessageStreams(LOG_STREAMS, { ...options, random: random.fork("logs") });
    this.logs = new LogReader({ store, streams: this.#logStreams, clock });
    this.tunnels = new Tunnels({ ...options, random: random.fork("tunnels") });
    this.usage = new UsageReader(this.tunnels, clock);
  }

  /** @param access the same server, but refuses callers that are no manager any more */
  serveOn(server: Pick<RpcServer, "bulk" | "stream">, access: Pick<RpcServer, "unary">): void {
    for (const streams of [this.#logStreams, this.tunnels]) streams.serveOn(server, access);
  }
}
