/** The output of a task, as its engine has recorded it. */

export interface LogOptions {
  /** Continue until the task ends. */
  readonly follow: boolean;
  /** There is at least one stream. */
  readonly streams: readonly LogStream[];
  /** Number of lines from the end; absent: all. */
  readonly tail?: number;
  /** Seconds since 1970 with up to nine decimals: a number would lose the last ones. */
  readonly since?: string;
  /** Continue after the lines that came with this cursor; `tail` and `since` have no effect then. */
  readonly cursor?: string;
}

export type LogStream = "stdout" | "stderr";

export interface LogLine {
  readonly stream: LogStream;
  /** RFC 3339 with nine decimals, UTC. */
  readonly time: string;
  /** The attributes that the engine's log driver adds: `key=value,key=value`, both URL-encoded. */
  readonly attributes: string;
  /** Ends with a line feed, except for parts of a line that the engine has split. */
  readonly text: Uint8Array;
}

export interface LogLines {
  readonly lines: readonly LogLine[];
  /** Position after these lines, in a format of the engine. */
  readonly cursor: string;
}
