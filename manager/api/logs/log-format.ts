/**
 * Formats log lines as Docker does: one frame per line (stream, length, text), or plain text for a
 * task with a terminal.
 */
import { EARLIER_DETAILS } from "../../../shared/docker-api/log-search.js";
import { frameHeader } from "../../../shared/docker-api/stream-frame.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { LogLine } from "../../../shared/model/task-log.js";
import type { LogOrigin } from "../../dispatcher/node-access/logs/node-log-reader.js";

export interface LogFormat {
  readonly serviceId: ServiceId;
  /** `raw`: without frames. */
  readonly framing: "frames" | "raw";
  readonly timestamps: boolean;
  readonly details: boolean;
}

const CONTEXT = "com.docker.swarm";

export function formatLines(
  origin: LogOrigin,
  lines: readonly LogLine[],
  { serviceId, framing, timestamps, details }: LogFormat,
): Buffer {
  const { earlier } = origin;
  const context = [
    `${CONTEXT}.node.id=${origin.nodeId}`,
    `${CONTEXT}.service.id=${earlier?.serviceId ?? serviceId}`,
    `${CONTEXT}.task.id=${origin.taskId}`,
  ];
  if (earlier !== undefined) {
    context.push(`${EARLIER_DETAILS.serviceName}=${encodeURIComponent(earlier.serviceName)}`);
    context.push(`${EARLIER_DETAILS.slot}=${earlier.slot}`);
  }
  const parts = lines.flatMap(({ stream, time, attributes, text }) => {
    const prefix = Buffer.from(
      `${timestamps ? `${time} ` : ""}${details ? `${detailsOf(context, attributes)} ` : ""}`,
    );
    if (framing === "raw") return [prefix, text];
    return [frameHeader(stream, prefix.length + text.length), prefix, text];
  });
  return Buffer.concat(parts);
}

/** A message of the daemon, which Docker's client prints as an error. */
export function formatError(message: string, { framing }: LogFormat): Buffer {
  const text = Buffer.from(`Error grabbing logs: ${message}\n`);
  return framing === "raw" ? text : Buffer.concat([frameHeader("error", text.length), text]);
}

/** The details are sorted by key. The ids override attributes of the same name. */
function detailsOf(context: readonly string[], attributes: string): string {
  if (attributes === "") return context.join(",");
  const keys = context.map(keyOf);
  const others = attributes.split(",").filter((pair) => !keys.includes(keyOf(pair)));
  return [...others, ...context].sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1)).join(",");
}

function keyOf(pair: string): string {
  return pair.slice(0, pair.indexOf("="));
}
