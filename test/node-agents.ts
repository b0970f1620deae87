/**
 * A manager's streams to the logs, containers and volumes of other nodes, and the agents that serve
 * them, over real TLS. A test supplies what each agent serves. No dispatcher runs.
 */
import type { Duplex } from "node:stream";

import type { AgentStreamsOptions } from "../manager/dispatcher/node-access/agent-streams.js";
import {
  LOG_STREAMS,
  type LogStreams,
} from "../manager/dispatcher/node-access/logs/log-streams.js";
import { MessageStreams } from "../manager/dispatcher/node-access/message-streams.js";
import { type TunnelLimits, Tunnels } from "../manager/dispatcher/node-access/tunnels/tunnels.js";
import { VolumeAccess } from "../manager/features/volumes/operations/transport/volume-access.js";
import { VOLUME_STREAMS } from "../manager/features/volumes/operations/transport/volume-streams.js";
import type { NodeReport } from "../shared/docker-api/cluster-usage.js";
import { EngineClient } from "../shared/engine/engine-client.js";
import { UnavailableError } from "../shared/errors/cluster-error.js";
import type { NodeId } from "../shared/model/ids.js";
import { seededRandom } from "../shared/ports/random.js";
import { PUBLISH_LOGS } from "../shared/rpc/logs-rpc.js";
import { RpcClient } from "../shared/rpc/rpc-client.js";
import { RpcServer } from "../shared/rpc/rpc-server.js";
import type { StreamTarget } from "../shared/rpc/stream-target.js";
import type { IdentitySource } from "../shared/rpc/tls-identity.js";
import { OPEN_TUNNEL } from "../shared/rpc/tunnel-rpc.js";
import { TunnelSocket } from "../shared/rpc/tunnel-socket.js";
import { ContainerApi, type ContainerRequests } from "../worker/container-api/container-api.js";
import { DockerRequests } from "../worker/container-api/docker-requests.js";
import { TunnelConnector } from "../worker/container-api/tunnel-connector.js";
import { Isolator } from "../worker/drill/isolator.js";
import type { LogSource } from "../worker/engine/engine.js";
import { LogPublisher, type LogPublisherOptions } from "../worker/logs/log-publisher.js";
import { VolumeServer, type VolumeServerOptions } from "../worker/volumes/volume-server.js";
import { type SharedCluster, sharedCluster } from "./identities.js";
import { testLogger } from "./setup/bug-watch.js";
import { patientClock } from "./setup/patient-clock.js";

/** The part of an agent that connects to a manager on request. */
interface Connector {
  connect(target: StreamTarget): void;
  run(signal: AbortSignal): Promise<void>;
}

interface Agent {
  readonly connector: Connector;
  readonly stopping: AbortController;
}

const PORTS = { clock: patientClock, logger: testLogger };

const NO_ARCHIVE: LogPublisherOptions["archive"] = {
  logs: () => Promise.resolve(new Map()),
  read: () => {
    throw new Error("the archive is empty");
  },
};

export class NodeAgents implements AsyncDisposable {
  readonly logStreams: LogStreams;
  readonly tunnels: Tunnels;
  readonly volumes: VolumeAccess;
  /** What each node says that it uses. */
  report: NodeReport = {
    Host: { AtMs: 1_000, CpuMs: 0, Cpus: 2, MemoryBytes: 1e9, MemoryTotalBytes: 4e9 },
    Tasks: {},
  };
  readonly #cluster: SharedCluster;
  readonly #server: RpcServer;
  readonly #agents = new Map<NodeId, Agent>();
  readonly #random = seededRandom("node agents");
  #address = "";

  static async start(limits?: TunnelLimits): Promise<NodeAgents> {
    const cluster = await sharedCluster();
    const identity = await cluster.identityOf("manager", "leader" as NodeId);
    const server = new RpcServer({ ...PORTS, identity });
    const agents = new NodeAgents(cluster, server, limits);
    agents.#address = `127.0.0.1:${await server.listen({ host: "127.0.0.1", port: 0 })}`;
    return agents;
  }

  private constructor(cluster: SharedCluster, server: RpcServer, limits?: TunnelLimits) {
    this.#cluster = cluster;
    this.#server = server;
    const options: AgentStreamsOptions = {
      leader: { call: ({ handleLocally }) => handleLocally() },
      dispatcher: {
        connectAgent: (_purpose, { nodeId, ...target }) => {
          const agent = this.#agents.get(nodeId);
          if (agent === undefined) throw new UnavailableError("it has no connection to the leader");
          agent.connector.connect(target);
        },
      },
      address: () => this.#address,
      clock: patientClock,
      random: this.#random,
    };
    const volumeStreams = new MessageStreams(VOLUME_STREAMS, options);
    this.logStreams = new MessageStreams(LOG_STREAMS, options);
    this.tunnels = new Tunnels(options, limits);
    this.volumes = new VolumeAccess({
      ...options,
      streams: volumeStreams,
      bulk: this.tunnels.bulk,
    });
    for (const streams of [this.logStreams, this.tunnels, volumeStreams])
      streams.serveOn(server, server);
  }

  /** The labels that a task's container has on this node. */
  labelsOf(nodeId: NodeId, taskId: string): Record<string, string> {
    return {
      "skep.cluster.id": this.#cluster.clusterId,
      "skep.node.id": nodeId,
      "skep.task.id": taskId,
    };
  }

  serveLogs(nodeId: NodeId, source: LogSource, archive = NO_ARCHIVE): Promise<void> {
    return this.#startAgent(
      nodeId,
      (identity) =>
        new LogPublisher({ ...PORTS, archive, source, trust: { kind: "member", identity } }),
    );
  }

  /** As an agent of 0.4.0, it knows neither searches nor filters. */
  serveLogsWithoutSearch(nodeId: NodeId, source: LogSource): Promise<void> {
    return this.#startAgent(nodeId, (identity) => ({
      connect: (target) => void publishUnfiltered(identity, target, source).catch(() => undefined),
      run: () => Promise.resolve(),
    }));
  }

  serveVolumes(
    nodeId: NodeId,
    parts: Pick<VolumeServerOptions, "content" | "copies" | "holds" | "rounds">,
  ): Promise<void> {
    const options = { ...PORTS, ...parts, random: this.#random };
    return this.#startAgent(
      nodeId,
      (identity) => new VolumeServer({ ...options, trust: { kind: "member", identity } }),
    );
  }

  serveEngine(nodeId: NodeId, engineSocket: string): Promise<void> {
    const identity = { clusterId: this.#cluster.clusterId, nodeId, hostname: "host1" };
    const client = new EngineClient(() => engineSocket, patientClock);
    return this.serveContainers(nodeId, new DockerRequests({ ...PORTS, client, identity }));
  }

  serveContainers(nodeId: NodeId, requests: ContainerRequests): Promise<void> {
    const isolator = new Isolator({ ...PORTS, kernel: undefined, probePort: 0 });
    const api = new ContainerApi(requests, () => Promise.resolve(this.report), isolator);
    return this.serveTunnels(nodeId, (socket) => api.accept(socket));
  }

  /** @param release `without-bulk`: a release that has only gRPC's streams */
  serveTunnels(
    nodeId: NodeId,
    accept: (socket: Duplex) => void,
    release?: "without-bulk",
  ): Promise<void> {
    return this.#startAgent(nodeId, (identity) => {
      if (release === undefined) return new TunnelConnector({ ...PORTS, identity, accept });
      return {
        connect: (target) => connectStream(identity, target, accept),
        run: () => Promise.resolve(),
      };
    });
  }

  stopAgent(nodeId: NodeId): void {
    this.#agents.get(nodeId)?.stopping.abort(new Error("the agent stops"));
    this.#agents.delete(nodeId);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const nodeId of [...this.#agents.keys()]) this.stopAgent(nodeId);
    this.tunnels.close();
    this.#server.close();
    await Promise.resolve();
  }

  /** A node has one agent, which serves one kind of stream. */
  async #startAgent(
    nodeId: NodeId,
    createConnector: (identity: IdentitySource) => Connector,
  ): Promise<void> {
    this.stopAgent(nodeId);
    const connector = createConnector(await this.#cluster.identityOf("worker", nodeId));
    const stopping = new AbortController();
    void connector.run(stopping.signal);
    this.#agents.set(nodeId, { connector, stopping });
  }
}

async function publishUnfiltered(
  identity: IdentitySource,
  { address, streamId }: StreamTarget,
  source: LogSource,
): Promise<void> {
  const client = new RpcClient({
    address,
    clock: patientClock,
    trust: { kind: "member", identity },
  });
  try {
    const stream = client.open(PUBLISH_LOGS);
    stream.send({ kind: "hello", streamId, canSearch: false });
    for await (const request of stream.messages) {
      if ("search" in request) continue;
      const { taskId } = request;
      for await (const lines of source.readLog(taskId, request, stream.ended))
        stream.send({ kind: "lines", taskId, ...lines });
      stream.send({ kind: "end", taskId });
    }
  } finally {
    client.close();
  }
}

/** As agents did before there were bulk connections. */
function connectStream(
  identity: IdentitySource,
  { address, streamId }: StreamTarget,
  accept: (socket: Duplex) => void,
): void {
  const client = new RpcClient({
    address,
    clock: patientClock,
    trust: { kind: "member", identity },
  });
  const stream = client.open(OPEN_TUNNEL);
  stream.send({ streamId });
  const messages = stream.messages[Symbol.asyncIterator]();
  const socket = new TunnelSocket({ stream, messages, close: () => stream.end() });
  socket.on("error", () => undefined);
  socket.once("close", () => client.close());
  accept(socket);
}
