/** Nodes whose tasks have scripted logs, connected to a manager's log streams by real gRPC. */
import { LOG_STREAMS, type LogStreams } from "../manager/node-access/logs/log-streams.js";
import { MessageStreams } from "../manager/node-access/message-streams.js";
import { UnavailableError } from "../shared/errors/cluster-error.js";
import type { NodeId, TaskId } from "../shared/model/ids.js";
import type { LogLine, LogLines, LogOptions, LogStream } from "../shared/model/task-log.js";
import { seededRandom } from "../shared/ports/random.js";
import { RpcServer } from "../shared/rpc/rpc-server.js";
import type { LogSource } from "../worker/engine/engine.js";
import { LogPublisher } from "../worker/logs/log-publisher.js";
import { type TestCluster, testCluster } from "./identities.js";
import { testLogger } from "./setup/bug-watch.js";
import { patientClock } from "./setup/patient-clock.js";

interface ScriptedLog {
  readonly lines: LogLine[];
  hasEnded: boolean;
}

/** The logs of one node's tasks. Cursors are line numbers. */
export class ScriptedLogs implements LogSource {
  /** Lines that were read, by all readers together. */
  linesRead = 0;
  /** Thrown once, by the next attempt to read further. */
  failure: Error | undefined;
  readonly #logs = new Map<TaskId, ScriptedLog>();
  readonly #waiting = new Set<() => void>();

  write(taskId: TaskId, text: string, stream: LogStream = "stdout"): void {
    const { lines } = this.#logOf(taskId);
    const time = `2026-01-01T00:00:00.${String(lines.length).padStart(9, "0")}Z`;
    lines.push({ stream, time, attributes: "", text: Buffer.from(`${text}\n`) });
    this.#wake();
  }

  end(taskId: TaskId): void {
    this.#logOf(taskId).hasEnded = true;
    this.#wake();
  }

  async *readLog(
    taskId: TaskId,
    { cursor, follow, streams, tail = Infinity }: LogOptions,
    signal: AbortSignal,
  ): AsyncIterable<LogLines> {
    const log = this.#logOf(taskId);
    let next = Number(cursor ?? Math.max(0, log.lines.length - tail));
    for (;;) {
      signal.throwIfAborted();
      const { failure } = this;
      this.failure = undefined;
      if (failure !== undefined) throw failure;
      const line = log.lines[next];
      if (line !== undefined) {
        next++;
        this.linesRead++;
        if (streams.includes(line.stream)) yield { lines: [line], cursor: String(next) };
      } else if (!follow || log.hasEnded) return;
      else await this.#change(signal);
    }
  }

  #logOf(taskId: TaskId): ScriptedLog {
    const log = this.#logs.get(taskId) ?? { lines: [], hasEnded: false };
    this.#logs.set(taskId, log);
    return log;
  }

  #change(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.add(resolve);
      signal.addEventListener("abort", () => resolve(), { once: true });
    });
  }

  #wake(): void {
    for (const wake of this.#waiting) wake();
    this.#waiting.clear();
  }
}

export class LogNodes implements AsyncDisposable {
  readonly streams: LogStreams;
  readonly #cluster: TestCluster;
  readonly #server: RpcServer;
  readonly #agents = new Map<NodeId, { publisher: LogPublisher; stopping: AbortController }>();
  #address = "";

  static async start(): Promise<LogNodes> {
    const cluster = await testCluster();
    const { identity } = await cluster.certify("manager");
    const server = new RpcServer({ identity, clock: patientClock, logger: testLogger });
    const nodes = new LogNodes(cluster, server);
    nodes.streams.serveOn(server, server);
    nodes.#address = `127.0.0.1:${await server.listen({ host: "127.0.0.1", port: 0 })}`;
    return nodes;
  }

  private constructor(cluster: TestCluster, server: RpcServer) {
    this.#cluster = cluster;
    this.#server = server;
    this.streams = new MessageStreams(LOG_STREAMS, {
      leader: { call: ({ handleLocally }) => handleLocally() },
      dispatcher: {
        connectAgent: (_purpose, { nodeId, ...target }) => {
          const agent = this.#agents.get(nodeId);
          if (agent === undefined) throw new UnavailableError("it has no connection to the leader");
          agent.publisher.connect(target);
        },
      },
      address: () => this.#address,
      clock: patientClock,
      random: seededRandom("log-nodes"),
    });
  }

  /** Starts the agent of a node, or another one after `stopAgent`. */
  async startAgent(nodeId: NodeId, source: LogSource): Promise<void> {
    const { identity } = await this.#cluster.certify("worker", { nodeId });
    const trust = { kind: "member", identity } as const;
    const logger = testLogger;
    const publisher = new LogPublisher({ source, trust, clock: patientClock, logger });
    const stopping = new AbortController();
    void publisher.run(stopping.signal);
    this.#agents.set(nodeId, { publisher, stopping });
  }

  stopAgent(nodeId: NodeId): void {
    this.#agents.get(nodeId)?.stopping.abort(new Error("the agent stops"));
    this.#agents.delete(nodeId);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const nodeId of [...this.#agents.keys()]) this.stopAgent(nodeId);
    this.#server.close();
    await Promise.resolve();
  }
}
