/** What users read and change on other nodes through this manager: logs, containers and volumes. */
import type { RpcServer } from "../../shared/rpc/rpc-server.js";
import type { StoreAccess } from "../store/store-access.js";
import type { AgentStreamsOptions } from "./agent-streams.js";
import { LogReader } from "./logs/log-reader.js";
import { LOG_STREAMS, type LogStreams } from "./logs/log-streams.js";
import { MessageStreams } from "./message-streams.js";
import { Tunnels } from "./tunnels/tunnels.js";
import { UsageReader } from "./tunnels/usage-reader.js";
import { VolumeAccess } from "./volumes/volume-access.js";
import { VOLUME_STREAMS, type VolumeStreams } from "./volumes/volume-streams.js";

export interface NodeAccessOptions extends AgentStreamsOptions {
  readonly store: StoreAccess;
}

export class NodeAccess {
  readonly logs: LogReader;
  readonly tunnels: Tunnels;
  readonly usage: UsageReader;
  readonly volumes: VolumeAccess;
  readonly #logStreams: LogStreams;
  readonly #volumeStreams: VolumeStreams;

  constructor({ store, random, ...options }: NodeAccessOptions) {
    const { clock } = options;
    this.#logStreams = new MessageStreams(LOG_STREAMS, { ...options, random: random.fork("logs") });
    this.#volumeStreams = new MessageStreams(VOLUME_STREAMS, {
      ...options,
      random: random.fork("volumes"),
    });
    this.logs = new LogReader({ store, streams: this.#logStreams, clock });
    this.tunnels = new Tunnels({ ...options, random: random.fork("tunnels") });
    this.usage = new UsageReader(this.tunnels, clock);
    this.volumes = new VolumeAccess({
      streams: this.#volumeStreams,
      bulk: this.tunnels.bulk,
      clock,
      random: random.fork("copies"),
    });
  }

  /** @param access the same server, but refuses callers that are no manager any more */
  serveOn(server: Pick<RpcServer, "bulk" | "stream">, access: Pick<RpcServer, "unary">): void {
    for (const streams of [this.#logStreams, this.tunnels, this.#volumeStreams])
      streams.serveOn(server, access);
  }
}
