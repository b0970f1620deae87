/** `skep service logs`: prints the logs of a service's tasks, or of one task, from all nodes. */
import { LOG_SEARCH_HEADER } from "../../../shared/docker-api/log-search.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { logFrames } from "../../../shared/docker-api/stream-frame.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { type CommandContext, isStillRead, printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { DaemonResponseError, forSkep, PartialFailureError, UsageError } from "../../errors.js";
import { SERVICE_OR_TASK } from "../../flags/completion-sources.js";
import { type FlagSet, type FlagValues, text } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { unixTime } from "../../flags/unix-time.js";
import { unless } from "../../optional-answer.js";
import { LogLineFormatter } from "../../output/log-line.js";
import { createNameResolver, IDS_AS_NAMES } from "../../output/name-resolver.js";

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

export const logsCommand = defineCommand({
  name: "logs",
  summary: "Fetch the logs of a service or task",
  synopsis: "[OPTIONS] SERVICE|TASK",
  arguments: ONE_ARGUMENT,
  completion: SERVICE_OR_TASK,
  flags: LOG_FLAGS,
  async run(context, { flags, args: [reference = ""] }) {
    // The full name of a task ends with its id.
    const id = /\.(\w{12,})$/.exec(reference)?.[1] ?? reference;
    const target =
      (await findTarget(context.client, reference)) ?? (await findForgotten(context, id));
    if (target === undefined) throw new UsageError(`no such task or service: ${reference}`);
    await printLogs(context, target, flags);
  },
});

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

/** Finds a service or a task that exists no more, if a host has kept a log of it. */
export async function findForgotten(
  { client, stderr }: CommandContext,
  id: string,
): Promise<LogTarget | undefined> {
  const query = { stdout: true, earlier: true, tail: "0" };
  const target = { kind: "service", id, hasTerminal: false, lastSlot: 0 } as const;
  const found = await unless(
    "missing",
    client.check("GET /services/:id/logs", { id, query }).then(() => target),
  );
  if (found !== undefined) return found;
  for (const { Description, ID, Status } of await client.request("GET /nodes")) {
    if (Status.State === "ready") continue;
    printLine(
      stderr,
      `warning: node ${Description.Hostname ?? ID} is not available, so its logs were not searched`,
    );
  }
  return undefined;
}

export function logTargetOf({ ID: id, Spec: spec }: Service): LogTarget {
  return {
    kind: "service",
    id,
    hasTerminal: spec.TaskTemplate?.ContainerSpec?.TTY === true,
    isReplicatedJob: spec.Mode?.ReplicatedJob !== undefined,
    lastSlot: spec.Mode?.Replicated?.Replicas ?? 0,
  };
}

async function findTarget(client: Client, reference: string): Promise<LogTarget | undefined> {
  const service = await ifFound(client.request("GET /services/:id", { id: reference }));
  if (service !== undefined) return { ...logTargetOf(service), id: reference };
  // Only this route knows the names of slots, such as `web.2`.
  const inSlot = reference.includes(".")
    ? await ifFound(client.request("GET /skep/v1/tasks/:id/explain", { id: reference }))
    : undefined;
  const id = inSlot?.ID ?? reference;
  const task = await ifFound(client.request("GET /tasks/:id", { id }));
  if (task === undefined) return undefined;
  return {
    kind: "task",
    id,
    hasTerminal: task.Spec.ContainerSpec?.TTY === true,
    lastSlot: task.Slot ?? 0,
  };
}

async function ifFound<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof DaemonResponseError && error.code === "not-found") return undefined;
    throw error;
  }
}
