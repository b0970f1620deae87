/**
 * The production logger: JSON lines through pino. They may quote what users and other programs sent,
 * so their length is limited, and no character in them controls a terminal.
 */
import { pino } from "pino";

import { printableJson } from "../printable-text.js";
import type { Logger } from "./logger.js";

export const LOG_LEVELS = ["debug", "info", "warn", "error", "silent"] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/** The journal of systemd splits lines of 48 KiB. */
const LINE_LENGTH_MAX = 32 * 1024;
/** Each field is cut to this length if the line is too long. Lines have some ten fields. */
const FIELD_LENGTH_MAX = 1_000;

/** @param destination a file descriptor or path; standard error by default */
export function pinoLogger(level: LogLevel, destination: number | string = 2): Logger {
  // Without a serializer an Error is logged as `{}`, because its message is not enumerable.
  const serializers = { error: pino.stdSerializers.err };
  return pino(
    { level, base: null, serializers, hooks: { streamWrite: formatLine } },
    pino.destination({ dest: destination, sync: true }),
  );
}

function formatLine(json: string): string {
  return printableJson(json.length > LINE_LENGTH_MAX ? `${shortenFields(json)}\n` : json);
}

function shortenFields(line: string): string {
  return JSON.stringify(JSON.parse(line), (name, value: unknown) => {
    if (name === "") return value;
    const text = typeof value === "string" ? value : JSON.stringify(value);
    return text.length > FIELD_LENGTH_MAX ? `${text.slice(0, FIELD_LENGTH_MAX)}…` : value;
  });
}
