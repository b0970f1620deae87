/** RPC methods for the logs of tasks (`proto/logs.proto`), and the conversion of their messages. */
import { InvalidArgumentError } from "../errors/cluster-error.js";
import type { ServiceId, TaskId } from "../model/ids.js";
import type {
  EarlierSelection,
  FilteredLogOptions,
  LogLine,
  LogLines,
  TaskLines,
} from "../model/task-log.js";
import { converted, type Decoded, type Encodable, methodAt } from "./protocol.js";
import { isSet } from "./protos.js";
import { ANY_NODE, type Empty, type StreamMethod, type UnaryMethod } from "./rpc-method.js";
import type { ConnectAgentRequest } from "./stream-target.js";

export interface ReadLogRequest extends FilteredLogOptions {
  readonly taskId: TaskId;
}

/** Asks for the logs of several tasks, merged by time. They cannot be followed. */
export interface SearchLogsRequest extends FilteredLogOptions {
  readonly search: { readonly taskIds: readonly TaskId[]; readonly earlier?: EarlierSelection };
}

export type AgentLogRequest = ReadLogRequest | SearchLogsRequest;

export type LogMessage =
  /** `canSearch`: the agent knows searches and filters. */
  | { readonly kind: "hello"; readonly streamId: string; readonly canSearch: boolean }
  | { readonly kind: "found"; readonly groups: readonly TaskLines[] }
  | { readonly kind: "searched"; readonly earlierCount: number }
  | ({ readonly kind: "lines"; readonly taskId: TaskId } & LogLines)
  /** `error`: why the log, or the rest of it, cannot be read. */
  | { readonly kind: "end"; readonly taskId: TaskId; readonly error?: string };

/** The agent sends `hello`, then answers the requests as `proto/logs.proto` describes. */
export const PUBLISH_LOGS: StreamMethod<LogMessage, AgentLogRequest> = {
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
      return { hello: { streamId: message.streamId, canSearch: message.canSearch } };
    case "lines": {
      const { taskId, cursor } = message;
      return { lines: { taskId, lines: message.lines.map(lineToWire), cursor } };
    }
    case "found": {
      const groups = message.groups.map((group) => ({
        ...group,
        lines: group.lines.map(lineToWire),
      }));
      return { found: { groups } };
    }
    case "searched":
      return { searched: { earlierCount: message.earlierCount } };
    case "end":
      return { end: { taskId: message.taskId, error: message.error ?? "" } };
  }
}

function logMessageFromWire(message: Decoded<"skep.logs.v1.LogMessage">): LogMessage {
  const { end, found, hello, lines, searched } = message;
  if (isSet(found)) return { kind: "found", groups: found.groups.map(groupFromWire) };
  if (isSet(searched)) return { kind: "searched", ...searched };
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
  if (isSet(hello)) return { kind: "hello", ...hello };
  throw new InvalidArgumentError("unknown kind of log message");
}

function groupFromWire({ earlier, lines, taskId }: Decoded<"skep.logs.v1.TaskLines">): TaskLines {
  const group = { taskId, lines: lines.map(lineFromWire) };
  if (!isSet(earlier)) return group;
  return { ...group, earlier: { ...earlier, serviceId: earlier.serviceId as ServiceId } };
}

function lineToWire({ stream, ...line }: LogLine): Encodable<"skep.logs.v1.LogLine"> {
  return { ...line, stderr: stream === "stderr" };
}

function lineFromWire({
  stderr,
  time,
  attributes,
  text,
}: Decoded<"skep.logs.v1.LogLine">): LogLine {
  return { stream: stderr ? "stderr" : "stdout", time, attributes, text };
}

function readLogToWire({ streams, ...rest }: AgentLogRequest): Encodable<"skep.logs.v1.ReadLog"> {
  return { ...rest, stdout: streams.includes("stdout"), stderr: streams.includes("stderr") };
}

function readLogFromWire(request: Decoded<"skep.logs.v1.ReadLog">): AgentLogRequest {
  const { cursor, grep, search, since, stderr, stdout, taskId, until, ...rest } = request;
  const options = {
    ...rest,
    streams: [...(stdout ? ["stdout" as const] : []), ...(stderr ? ["stderr" as const] : [])],
    ...(since !== "" && { since }),
    ...(until !== "" && { until }),
    ...(grep !== "" && { grep }),
    ...(cursor !== "" && { cursor }),
  };
  if (!isSet(search)) return { ...options, taskId };
  const { earlier } = search;
  const taskIds = search.taskIds as readonly TaskId[];
  return { ...options, search: { taskIds, ...(isSet(earlier) && { earlier }) } };
}
