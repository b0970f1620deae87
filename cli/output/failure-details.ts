/** Why the tasks of a service do not run: how the last one ended, its last output, and its health. */
import type { ServiceExplanation } from "../../shared/docker-api/plan-and-explain.js";
import { logFrames } from "../../shared/docker-api/stream-frame.js";
import { formatLastLines, LAST_LINES_COUNT } from "../../shared/last-lines.js";
import { failedCheck } from "../../shared/model/container-health.js";
import type { Client } from "../daemon/client.js";
import { unless } from "../optional-answer.js";

/**
 * Returns indented lines, which follow a line about the service. A failed request gives no lines,
 * because its error must not hide the failure of the service.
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
  explained: ServiceExplanation,
): Promise<string[]> {
  const failure = explained.Failure ?? (await failingCheck(client, explained));
  if (failure === undefined) return [];
  const task = await unless("failed", client.request("GET /tasks/:id", { id: failure.ID }));
  const spec = task?.Spec.ContainerSpec;
  const hasTerminal = spec?.TTY ?? false;
  const log = task && (await unless("failed", readLog(client, failure.ID, { hasTerminal })));
  return formatLastLines({
    service: explained.Name,
    container: spec,
    cause: failure.Words,
    log: log ?? "",
  });
}

async function failingCheck(
  client: Client,
  { Tasks: tasks }: ServiceExplanation,
): Promise<{ readonly ID: string; readonly Words: string } | undefined> {
  const starting = tasks.find(({ State: state }) => state === "starting");
  if (starting === undefined) return undefined;
  const found = await unless(
    "failed",
    client.request("GET /containers/:id/json", { id: starting.ID }),
  );
  const output = failedCheck(found);
  if (output === undefined) return undefined;
  return { ID: starting.ID, Words: `${starting.Name} is not healthy yet: ${output}` };
}

async function readLog(
  client: Client,
  taskId: string,
  { hasTerminal }: { readonly hasTerminal: boolean },
): Promise<string> {
  const query = { stdout: true, stderr: true, tail: LAST_LINES_COUNT };
  const { content } = await client.download("GET /tasks/:id/logs", { id: taskId, query });
  const chunks: Buffer[] = [];
  if (hasTerminal) for await (const chunk of content) chunks.push(chunk);
  else
    for await (const { stream, text } of logFrames(content))
      if (stream !== "error") chunks.push(text);
  return Buffer.concat(chunks).toString();
}
