/** The query of a request for logs, with Docker's rules and messages. */
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import { type FilteredLogOptions, parseLogPattern } from "../../../../shared/model/task-log.js";

export interface LogQuery {
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly follow: boolean;
  readonly tail: string | undefined;
  readonly since: string | undefined;
  readonly until: string | undefined;
  readonly grep: string | undefined;
}

/** Seconds since 1970; clients convert other forms. */
const UNIX_SECONDS = /^\d{1,12}(?:\.\d{1,9})?$/;
const TAIL_MAX = 2 ** 31 - 1;
const PATTERN_LENGTH_MAX = 1_000;

/** @throws MalformedRequestError */
export function logOptions(query: LogQuery): FilteredLogOptions {
  const { follow, stdout, stderr, tail = "", since = "", until = "", grep = "" } = query;
  if (!stdout && !stderr)
    throw new MalformedRequestError("Bad parameters: you must choose at least one stream");
  checkTime("since", since);
  checkTime("until", until);
  checkPattern(grep);
  // Docker's clients send 0 for no limit.
  const hasUntil = Number(until) > 0;
  if (hasUntil && follow)
    throw new MalformedRequestError("--until and --follow exclude each other");
  if (hasUntil && Number(until) < Number(since))
    throw new MalformedRequestError("--until is earlier than --since");
  return {
    follow,
    streams: [...(stdout ? ["stdout" as const] : []), ...(stderr ? ["stderr" as const] : [])],
    ...(tail !== "" && tail !== "all" && { tail: tailOf(tail) }),
    ...(since !== "" && Number(since) > 0 && { since }),
    ...(hasUntil && { until }),
    ...(grep !== "" && { grep }),
  };
}

function checkTime(name: string, text: string): void {
  if (text !== "" && !UNIX_SECONDS.test(text))
    throw new MalformedRequestError(`could not parse ${name} timestamp: ${JSON.stringify(text)}`);
}

function checkPattern(pattern: string): void {
  if (pattern.length > PATTERN_LENGTH_MAX)
    throw new MalformedRequestError(`--grep is longer than ${PATTERN_LENGTH_MAX} characters`);
  try {
    parseLogPattern(pattern);
  } catch (error) {
    throw new MalformedRequestError(`--grep: ${(error as Error).message}`);
  }
}

function tailOf(text: string): number {
  if (/^-\d+$/.test(text)) throw new MalformedRequestError("negative tail values not supported");
  if (!/^\+?\d+$/.test(text))
    throw new MalformedRequestError('tail value must be a positive integer or "all"');
  return Math.min(Number(text), TAIL_MAX);
}
