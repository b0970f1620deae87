/** The streams on which agents send log lines to this manager. */
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { type FilteredLogOptions, hasFilters } from "../../../../shared/model/task-log.js";
import {
  type AgentLogRequest,
  CONNECT_LOGS,
  type LogMessage,
  PUBLISH_LOGS,
} from "../../../../shared/rpc/logs-rpc.js";
import type { AgentStreamProtocol } from "../agent-streams.js";
import type { MessageStream, MessageStreams } from "../message-streams.js";

export const LOG_STREAMS: AgentStreamProtocol<LogMessage, AgentLogRequest> = {
  purpose: "logs",
  open: PUBLISH_LOGS,
  connect: CONNECT_LOGS,
  streamIdOf: (message) => (message.kind === "hello" ? message.streamId : undefined),
};

/** One agent's stream for one reader. The agent sends only as fast as messages are taken. */
export type NodeLogStream = Omit<MessageStream<LogMessage, AgentLogRequest>, "drained">;

export type LogStreams = MessageStreams<LogMessage, AgentLogRequest>;

/** The pause between attempts to reach a node's agent. */
export const RETRY_DELAY_MS = 1_000;
/** An agent is back within this time after its restart, or after a change of the leader. */
export const OUTAGE_LIMIT_MS = 5_000;

/** Agents up to 0.4.0 keep no logs of earlier tasks, and know neither searches nor filters. */
export function canSearch({ first }: NodeLogStream): boolean {
  return first.kind === "hello" && first.canSearch;
}

/** @throws FailedPreconditionError the agent would ignore the filters */
export function checkFilters(stream: NodeLogStream, options: FilteredLogOptions): void {
  if (hasFilters(options) && !canSearch(stream))
    throw new FailedPreconditionError(
      "its release of Skep has neither --grep nor --until, so upgrade it",
    );
}
