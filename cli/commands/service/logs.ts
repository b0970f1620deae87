/** `skep service logs`: prints the logs of a service's tasks, or of one task, from all nodes. */
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { DaemonResponseError, UsageError } from "../../errors.js";
import { SERVICE_OR_TASK } from "../../flags/completion-sources.js";
import { unless } from "../../optional-answer.js";
import { LOG_FLAGS, type LogTarget, logTargetOf, printLogs } from "../../output/print-logs.js";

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
