/** The streams on which agents send log lines to this manager. */
import {
  CONNECT_LOGS,
  type LogMessage,
  PUBLISH_LOGS,
  type ReadLogRequest,
} from "../../../shared/rpc/logs-rpc.js";
import type { AgentStreamProtocol } from "../agent-streams.js";
import type { MessageStream, MessageStreams } from "../message-streams.js";

export const LOG_STREAMS: AgentStreamProtocol<LogMessage, ReadLogRequest> = {
  purpose: "logs",
  open: PUBLISH_LOGS,
  connect: CONNECT_LOGS,
  streamIdOf: (message) => (message.kind === "hello" ? message.streamId : undefined),
};

/** One agent's stream for one reader. The agent sends only as fast as messages are taken. */
export type NodeLogStream = Omit<MessageStream<LogMessage, ReadLogRequest>, "drained">;

export type LogStreams = MessageStreams<LogMessage, ReadLogRequest>;
