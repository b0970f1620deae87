/**
 * Sends log lines of this node's tasks to the managers that ask for them. Each stream serves one
 * reader and reads no faster than that reader, so a stalled one costs no memory.
 */
import { setMaxListeners } from "node:events";

import { pause, whenAborted } from "../../shared/async/signals.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { ClientTrust } from "../../shared/rpc/credentials.js";
import {
  type AgentLogRequest,
  type LogMessage,
  PUBLISH_LOGS,
  type ReadLogRequest,
  type SearchLogsRequest,
} from "../../shared/rpc/logs-rpc.js";
import { RpcClient } from "../../shared/rpc/rpc-client.js";
import type { RpcStream } from "../../shared/rpc/rpc-stream.js";
import type { StreamTarget } from "../../shared/rpc/stream-target.js";
import { HostLogs, type HostLogsOptions } from "./host-logs.js";
import { LineMatcher } from "./line-matcher.js";

/** The pause before a followed log is read again while the engine restarts. */
const ENGINE_RETRY_MS = 1_000;

type ManagerStream = RpcStream<AgentLogRequest, LogMessage> & { end(): void };

export interface LogPublisherOptions extends Pick<HostLogsOptions, "archive" | "source"> {
  readonly trust: ClientTrust;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class LogPublisher {
  readonly #options: LogPublisherOptions;
  readonly #closing = new AbortController();
  readonly #matcher: LineMatcher;

  constructor(options: LogPublisherOptions) {
    this.#options = options;
    this.#matcher = new LineMatcher(options.clock);
    // Streams and their tasks have listeners; Node.js warns of a leak above ten.
    setMaxListeners(0, this.#closing.signal);
  }

  /** Opens a stream, which lasts until the manager ends it. */
  connect({ address, streamId }: StreamTarget): void {
    const { clock, logger, trust } = this.#options;
    if (this.#closing.signal.aborted) return;
    const client = new RpcClient({ address, trust, clock });
    this.#serve(client, streamId)
      .catch((error: unknown) => {
        if (error instanceof ClusterError) {
          logger.debug({ manager: address, reason: error.message }, "log stream ended");
        } else if (!this.#closing.signal.aborted) {
          logger.error({ manager: address, error }, "log stream failed");
        }
      })
      .finally(() => client.close());
  }

  /** Resolves when `signal` aborts, which ends all streams. */
  async run(signal: AbortSignal): Promise<void> {
    await whenAborted(signal);
    this.#closing.abort(signal.reason);
    await this.#matcher.close();
  }

  async #serve(client: RpcClient, streamId: string): Promise<void> {
    const stream = client.open(PUBLISH_LOGS, { signal: this.#closing.signal });
    setMaxListeners(0, stream.ended);
    stream.send({ kind: "hello", streamId, canSearch: true });
    const logs = new HostLogs({
      ...this.#options,
      matcher: this.#matcher,
      signal: stream.ended,
      onFailed: (taskId, error) => this.#reportFailure(taskId, error, stream),
    });
    for await (const request of stream.messages) {
      if ("search" in request) void this.#search(logs, request, stream);
      else void this.#publish(logs, request, stream);
    }
  }

  async #search(logs: HostLogs, request: SearchLogsRequest, stream: ManagerStream): Promise<void> {
    try {
      const { batches, earlierCount } = await logs.search(request);
      for await (const groups of batches) {
        await stream.drained();
        stream.send({ kind: "found", groups });
      }
      stream.send({ kind: "searched", earlierCount });
    } catch (error) {
      if (stream.ended.aborted) return;
      this.#options.logger.error({ error }, "searching logs failed");
      stream.end();
    }
  }

  #reportFailure(taskId: TaskId, error: unknown, stream: ManagerStream): void {
    if (!(error instanceof ClusterError))
      this.#options.logger.error({ taskId, error }, "reading a log failed");
    stream.send({ kind: "end", taskId, error: (error as Error).message });
  }

  async #publish(
    logs: HostLogs,
    { taskId, ...request }: ReadLogRequest,
    stream: ManagerStream,
  ): Promise<void> {
    const { clock } = this.#options;
    const { ended } = stream;
    let options = request;
    for (;;) {
      try {
        for await (const lines of logs.read(taskId, options)) {
          await stream.drained();
          if (lines.lines.length > 0) stream.send({ kind: "lines", taskId, ...lines });
          options = { ...options, cursor: lines.cursor };
        }
        stream.send({ kind: "end", taskId });
        return;
      } catch (error) {
        if (ended.aborted) return;
        if (!(error instanceof EngineUnavailableError) || !options.follow) {
          this.#reportFailure(taskId, error, stream);
          return;
        }
      }
      await pause(clock, ENGINE_RETRY_MS, ended);
    }
  }
}
