/** What a planner reports to the clients of its operation, and the limits of that. */
import type { LogLine, Operation, OperationRow } from "../../../../shared/docker-api/operation.js";

/** Each report writes the whole record to the replicated log, so the record must stay small. */
const LOG_CHARACTERS_MAX = 64_000;
const LOG_LINES_MAX = 1_000;
const TEXT_CHARACTERS_MAX = 16_000;

const LOG_FULL: LogLine = { Text: "the log is full, so later lines are left out", IsWarning: true };

export interface Progress {
  /** These lines are appended. */
  readonly log?: readonly LogLine[] | undefined;
  /** These rows replace all earlier rows. */
  readonly rows?: readonly OperationRow[] | undefined;
}

export interface Ending {
  readonly state: Exclude<Operation["State"], "running">;
  readonly message?: string | undefined;
  readonly nextId?: string | undefined;
}

export function withProgress(operation: Operation, { log = [], rows }: Progress): Operation {
  return { ...operation, Log: appended(operation.Log, log), Rows: [...(rows ?? operation.Rows)] };
}

export function shortened(text: string): string {
  return text.length > TEXT_CHARACTERS_MAX ? `${text.slice(0, TEXT_CHARACTERS_MAX)}…` : text;
}

function appended(before: readonly LogLine[], added: readonly LogLine[]): LogLine[] {
  const lines = [...before];
  let characters = lines.reduce((sum, line) => sum + line.Text.length, 0);
  for (const line of added) {
    if (lines.at(-1)?.Text === LOG_FULL.Text) break;
    const text = shortened(line.Text);
    characters += text.length;
    const fits = characters <= LOG_CHARACTERS_MAX && lines.length < LOG_LINES_MAX;
    lines.push(fits ? { ...line, Text: text } : LOG_FULL);
  }
  return lines;
}
