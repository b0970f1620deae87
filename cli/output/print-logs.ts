/** Requests the logs of a service or of a task, and prints them. */
import { LOG_SEARCH_HEADER } from "../../shared/docker-api/log-search.js";
import type { Service } from "../../shared/docker-api/service-spec.js";
import { logFrames } from "../../shared/docker-api/stream-frame.js";
import { type CommandContext, isStillRead } from "../context.js";
import { forSkep, PartialFailureError, UsageError } from "../errors.js";
import { type FlagSet, type FlagValues, text } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";
import { unixTime } from "../flags/unix-time.js";
import { LogLineFormatter } from "./log-line.js";
import { createNameResolver, IDS_AS_NAMES } from "./name-resolver.js";

export interface LogTarget {
  /** A `replica` stands for all tasks in the slot of the task with this id. */
  readonly kind: "replica" | "service" | "task";
  readonly id: string;
  readonly hasTerminal: boolean;
  readonly isReplicatedJob?: boolean;
  /** The highest slot. */
  readonly lastSlot: number;
  /** The services of this stack are shown by their short names. */
  readonly stack?: string;
}

export const LOG_FLAGS = {
  details: toggle("Show extra details provided to logs"),
  follow: toggle("Follow log output", { short: "f" }),
  grep: text(
    'Show only lines that match this regular expression; "(?i)" at its start ignores case',
  ),
  "no-resolve": toggle("Do not map IDs to Names in output"),
  "no-task-ids": toggle("Do not include task IDs in output"),
  "no-trunc": toggle("Do not truncate output"),
  raw: toggle("Do not neatly format logs"),
  since: text('Show logs since timestamp (e.g. "2026-01-02T13:23:37Z") or relative (e.g. "42m")'),
  tail: text('Number of lines to show from the end of the logs (default "all")', { short: "n" }),
  timestamps: toggle("Show timestamps", { short: "t" }),
  until: text('Show logs up to a timestamp (e.g. "2026-01-02T13:23:37Z") or relative (e.g. "42m")'),
} satisfies FlagSet;

export function logTargetOf({ ID: id, Spec: spec }: Service): LogTarget {
  return {
    kind: "service",
    id,
    hasTerminal: spec.TaskTemplate?.ContainerSpec?.TTY === true,
    isReplicatedJob: spec.Mode?.ReplicatedJob !== undefined,
    lastSlot: spec.Mode?.Replicated?.Replicas ?? 0,
  };
}

export async function printLogs(
  context: CommandContext,
  target: LogTarget,
  flags: FlagValues<typeof LOG_FLAGS>,
): Promise<void> {
  const { client, stdout, stderr } = context;
  const { hasTerminal, isReplicatedJob = false, lastSlot, stack } = target;
  const { details = false, raw = false, timestamps = false } = flags;
  if (hasTerminal && !raw) throw new UsageError("tty service logs only supported with --raw");
  const content = await requestLogs(context, target, flags);
  if (hasTerminal) {
    for await (const chunk of content) {
      stdout.write(chunk);
      if (!(await isStillRead(stdout))) break;
    }
    return;
  }
  const names = flags["no-resolve"] === true ? IDS_AS_NAMES : createNameResolver(client);
  const formatter = new LogLineFormatter({
    client,
    names,
    timestamps,
    details,
    taskIds: taskIdStyle(flags),
    slotWidth: String(lastSlot).length,
    stack,
    isReplicatedJob,
  });
  for await (const { stream, text: line } of logFrames(content)) {
    if (stream === "error")
      throw new PartialFailureError([
        `error from daemon in stream: ${forSkep(line.toString().trim())}`,
      ]);
    const output = stream === "stdout" ? stdout : stderr;
    output.write(raw ? line : await formatter.format(line));
    if (!(await isStillRead(output))) return;
  }
}

function taskIdStyle(flags: FlagValues<typeof LOG_FLAGS>): "full" | "none" | "short" {
  if (flags["no-task-ids"] === true) return "none";
  return flags["no-trunc"] === true ? "full" : "short";
}

async function requestLogs(
  { client, clock }: CommandContext,
  { id, kind }: LogTarget,
  flags: FlagValues<typeof LOG_FLAGS>,
): Promise<AsyncIterable<Buffer>> {
  const { details = false, follow, grep, raw = false, since, tail, timestamps, until } = flags;
  const query = {
    stdout: true,
    stderr: true,
    earlier: kind !== "task",
    follow,
    timestamps,
    tail,
    grep,
    since: await unixTime("since", since, clock.wallMs()),
    until: await unixTime("until", until, clock.wallMs()),
    // The details have the ids from which the formatted output gets its names.
    details: details || !raw,
  };
  const route = kind === "service" ? "GET /services/:id/logs" : "GET /tasks/:id/logs";
  const request = new AbortController();
  const { content, headers } = await client.download(route, { id, query, signal: request.signal });
  if (LOG_SEARCH_HEADER in headers || (grep === undefined && until === undefined)) return content;
  request.abort();
  throw new UsageError(
    "this manager's release of Skep has neither --grep nor --until, so upgrade it",
  );
}
