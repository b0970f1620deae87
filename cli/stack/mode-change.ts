/** The mode of a service is fixed, as in Docker, so a deployment removes the service and creates it again. */
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { type CommandContext, printLine } from "../context.js";
import { liveTasks, waitUntilStopped } from "./live-tasks.js";

export function modeOf({ Mode: mode = {} }: ServiceSpec): string {
  if (mode.GlobalJob) return "global-job";
  if (mode.ReplicatedJob) return "replicated-job";
  return mode.Global ? "global" : "replicated";
}

/**
 * Waits for the end of its tasks, which would otherwise share their volumes with the new ones.
 * @throws PartialFailureError if they do not stop
 */
export async function removeAndWait(context: CommandContext, { ID, Spec }: Service): Promise<void> {
  const { client, stdout } = context;
  const { Name: name = ID } = Spec;
  printLine(stdout, `Removing service ${name} to change its mode`);
  await client.request("DELETE /services/:id", { id: ID });
  await waitUntilStopped(context, `the removed tasks of ${name}`, () => liveTasks(client, ID));
}
