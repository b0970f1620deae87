/** RPC methods for the logs of tasks (`proto/logs.proto`), and the conversion of their messages. */
import { InvalidArgumentError } from "../errors/cluster-error.js";
import type { TaskId } from "../model/ids.js";
import type { LogLine, LogLines, LogOptions } from "../model/task-log.js";
import { converted, type Decoded, type Encodable, methodAt } from "./protocol.js";
import { isSet } from "./protos.js";
import { ANY_NODE, type Empty, type StreamMethod, type UnaryMethod } from "./rpc-method.js";
import type { ConnectAgentRequest } from "./stream-target.js";

export interface ReadLogRequest extends LogOptions {
  readonly taskId: TaskId;
}

export type LogMessage =
  | { readonly kind: "hello"; readonly streamId: string }
  | ({ readonly kind: "lines"; readonly taskId: TaskId } & LogLines)
  /** `error`: why the log, or the rest of it, cannot be read. */
  | { readonly kind: "end"; readonly taskId: TaskId; readonly error?: string };

/** The agent sends `hello`, then answers each request with `lines` and one `end`. */
export const PUBLISH_LOGS: StreamMethod<LogMessage, ReadLogRequest> = {
  ...methodAt("/skep.logs.v1.Logs/Publish"),
  callers: ANY_NODE,
  request: converted("skep.logs.v1.LogMessage", logMessageToWire, logMessageFromWire),
  response: converted("skep.logs.v1.ReadLog", readLogToWire, readLogFromWire),
};

/**
 * Has the agent of a node open a `PUBLISH_LOGS` stream to the caller.
 * @throws NoLeaderError; UnavailableError the node has no session; FailedPreconditionError its release
 *   cannot send logs
 */
export const CONNECT_LOGS: UnaryMethod<ConnectAgentRequest, Empty> = {
  ...methodAt("/skep.logs.v1.Logs/Connect"),
  callers: ["manager"],
};

function logMessageToWire(message: LogMessage): Encodable<"skep.logs.v1.LogMessage"> {
  switch (message.kind) {
    case "hello":
      return { hello: { streamId: message.streamId } };
    case "lines": {
      const { taskId, cursor } = message;
      const lines = message.lines.map(({ stream, ...line }) => ({
        ...line,
        stderr: stream === "stderr",
      }));
      return { lines: { taskId, lines, cursor } };
    }
    case "end":
      return { end: { taskId: message.taskId, error: message.error ?? "" } };
  }
}

function logMessageFromWire({ hello, lines, end }: Decoded<"skep.logs.v1.LogMessage">): LogMessage {
  if (isSet(lines)) {
    const { taskId, cursor } = lines;
    return {
      kind: "lines",
      taskId,
      lines: lines.lines.map(lineFromWire),
      cursor,
    };
  }
  if (isSet(end)) {
    const { taskId, error } = end;
    return { kind: "end", taskId, ...(error !== "" && { error }) };
  }
  if (isSet(hello)) return { kind: "hello", streamId: hello.streamId };
  throw new InvalidArgumentError("unknown kind of log message");
}

function lineFromWire({
  stderr,
  time,
  attributes,
  text,
}: Decoded<"skep.logs.v1.LogLine">): LogLine {
  return { stream: stderr ? "stderr" : "stdout", time, attributes, text };
}

function readLogToWire({
  streams,
  since = "",
  cursor = "",
  ...rest
}: ReadLogRequest): Encodable<"skep.logs.v1.ReadLog"> {
  const [stdout, stderr] = [streams.includes("stdout"), streams.includes("stderr")];
  return { ...rest, stdout, stderr, since, cursor };
}

function readLogFromWire({
  stdout,
  stderr,
  since,
  cursor,
  ...rest
}: Decoded<"skep.logs.v1.ReadLog">): ReadLogRequest {
  return {
    ...rest,
    streams: [...(stdout ? ["stdout" as const] : []), ...(stderr ? ["stderr" as const] : [])],
    ...(since !== "" && { since }),
    ...(cursor !== "" && { cursor }),
  };
}
