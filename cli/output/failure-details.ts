/** Why the tasks of a service do not run: how the last one ended, its last output, and its health. */
import type { ServiceExplanation } from "../../shared/docker-api/plan-and-explain.js";
import { logFrames } from "../../shared/docker-api/stream-frame.js";
import { failedCheck } from "../../shared/model/container-health.js";
import { printable, withoutColours } from "../../shared/printable-text.js";
import type { Client } from "../daemon/client.js";
import { unless } from "../optional-answer.js";

const LOG_LINES = 10;
const LINE_CHARACTERS_MAX = 400;

/**
 * Indented, to follow a line about the service. Empty if nothing is known: a failed request must not
 * hide the failure that it is about.
 */
export async function failureDetails(client: Client, serviceId: string): Promise<string[]> {
  const explained = await unless(
    "failed",
    client.request("GET /skep/v1/services/:id/explain", { id: serviceId }),
  );
  if (explained === undefined) return [];
  const lines = await failureLines(client, explained);
  // A failed update has stopped the tasks that worked.
  if (explained.Revision > 1 && explained.Running === 0)
    lines.push(`No task of ${explained.Name} is running now.`);
  return lines.map((line) => `  ${line}`);
}

export async function failureLines(
  client: Client,
  { Failure: failure, Tasks: tasks }: ServiceExplanation,
): Promise<string[]> {
  if (failure !== undefined)
    return [printable(failure.Words), ...(await logLines(client, failure.ID))];
  const starting = tasks.find(({ State: state }) => state === "starting");
  if (starting === undefined) return [];
  const found = await unless(
    "failed",
    client.request("GET /containers/:id/json", { id: starting.ID }),
  );
  const output = failedCheck(found?.State.Health);
  if (output === undefined) return [];
  const words = printable(`${starting.Name} is not healthy yet: ${output}`);
  return [words, ...(await logLines(client, starting.ID))];
}

async function logLines(client: Client, taskId: string): Promise<string[]> {
  const lines = (await unless("failed", readLog(client, taskId))) ?? [];
  return lines.map(
    (line) => `  | ${printable(withoutColours(line).slice(0, LINE_CHARACTERS_MAX))}`,
  );
}

async function readLog(client: Client, taskId: string): Promise<string[]> {
  const { Spec } = await client.request("GET /tasks/:id", { id: taskId });
  const query = { stdout: true, stderr: true, tail: LOG_LINES };
  const { content } = await client.download("GET /tasks/:id/logs", { id: taskId, query });
  const chunks: Buffer[] = [];
  if (Spec.ContainerSpec?.TTY === true) for await (const chunk of content) chunks.push(chunk);
  else
    for await (const { stream, text } of logFrames(content))
      if (stream !== "error") chunks.push(text);
  const lines = Buffer.concat(chunks).toString().replaceAll("\t", "  ").split(/\r?\n/);
  return lines.filter((line) => line.trim() !== "");
}
