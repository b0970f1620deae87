/** `skep service logs`: prints the logs of a service's tasks, or of one task, from all nodes. */
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { logFrames } from "../../../shared/docker-api/stream-frame.js";
import { shortName } from "../../../shared/model/stack.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { type CommandContext, isStillRead } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { DaemonResponseError, forSkep, PartialFailureError, UsageError } from "../../errors.js";
import { SERVICE_OR_TASK } from "../../flags/completion-sources.js";
import { type FlagSet, type FlagValues, text } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { unixTime } from "../../flags/unix-time.js";
import { LogLineFormatter } from "../../output/log-line.js";
import { createNameResolver, IDS_AS_NAMES } from "../../output/name-resolver.js";

interface LogTarget {
  readonly kind: "service" | "task";
  readonly id: string;
  readonly hasTerminal: boolean;
  /** The highest slot. */
  readonly lastSlot: number;
  /** Its services are shown by their short names. */
  readonly stack?: string;
}

export const LOG_FLAGS = {
  details: toggle("Show extra details provided to logs"),
  follow: toggle("Follow log output", { short: "f" }),
  "no-resolve": toggle("Do not map IDs to Names in output"),
  "no-task-ids": toggle("Do not include task IDs in output"),
  "no-trunc": toggle("Do not truncate output"),
  raw: toggle("Do not neatly format logs"),
  since: text('Show logs since timestamp (e.g. "2026-01-02T13:23:37Z") or relative (e.g. "42m")'),
  tail: text('Number of lines to show from the end of the logs (default "all")', { short: "n" }),
  timestamps: toggle("Show timestamps", { short: "t" }),
} satisfies FlagSet;

export const logsCommand = defineCommand({
  name: "logs",
  summary: "Fetch the logs of a service or task",
  synopsis: "[OPTIONS] SERVICE|TASK",
  arguments: ONE_ARGUMENT,
  completion: SERVICE_OR_TASK,
  flags: LOG_FLAGS,
  async run(context, { flags, args: [reference = ""] }) {
    await printLogs(context, await findTarget(context.client, reference), flags);
  },
});

export async function printLogs(
  { client, clock, stdout, stderr }: CommandContext,
  { kind, id, hasTerminal, lastSlot, stack }: LogTarget,
  flags: FlagValues<typeof LOG_FLAGS>,
): Promise<void> {
  const { details = false, follow, raw = false, since, tail, timestamps = false } = flags;
  if (hasTerminal && !raw) throw new UsageError("tty service logs only supported with --raw");
  const query = {
    stdout: true,
    stderr: true,
    follow,
    timestamps,
    tail,
    since: since === undefined ? undefined : unixTime("since", since, clock.wallMs()),
    // The formatted output takes the names from them.
    details: details || !raw,
  };
  const { content } = await client.download(`GET /${kind}s/:id/logs`, { id, query });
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
    names:
      stack === undefined
        ? names
        : { ...names, service: async (one) => shortName(stack, await names.service(one)) },
    timestamps,
    details,
    taskIds: flags["no-task-ids"] === true ? "none" : flags["no-trunc"] === true ? "full" : "short",
    slotWidth: String(lastSlot).length,
    isInProject: stack !== undefined,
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

export function logTargetOf({ ID: id, Spec: spec }: Service): LogTarget {
  return {
    kind: "service",
    id,
    hasTerminal: spec.TaskTemplate?.ContainerSpec?.TTY === true,
    lastSlot: spec.Mode?.Replicated?.Replicas ?? 0,
  };
}

/** @throws UsageError neither a service nor a task has this name */
async function findTarget(client: Client, reference: string): Promise<LogTarget> {
  const service = await ifFound(client.request("GET /services/:id", { id: reference }));
  if (service !== undefined) return { ...logTargetOf(service), id: reference };
  // Only this route knows the names of slots, such as `web.2`.
  const inSlot = reference.includes(".")
    ? await ifFound(client.request("GET /skep/v1/tasks/:id/explain", { id: reference }))
    : undefined;
  const id = inSlot?.ID ?? reference;
  const task = await ifFound(client.request("GET /tasks/:id", { id }));
  if (task === undefined) throw new UsageError(`no such task or service: ${reference}`);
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
