/** The mode of a service is fixed, as in Docker, so a deployment removes the service and creates it again. */
import { MINUTE_MS, NS_PER_MS } from "../../shared/core/time.js";
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { type CommandContext, printLine } from "../context.js";
import { PartialFailureError } from "../errors.js";
import { Poller } from "../output/progress/poller.js";
import { liveTasks } from "./live-tasks.js";

/** Beyond the grace period: for requests under way, and until a silent node counts as down. */
const STOP_MARGIN_MS = 5 * MINUTE_MS;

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
  const { client, clock, stdout } = context;
  const { Name: name = ID, TaskTemplate: task } = Spec;
  printLine(stdout, `Removing service ${name} to change its mode`);
  await client.request("DELETE /services/:id", { id: ID });
  const graceMs = (task?.ContainerSpec?.StopGracePeriod ?? 0) / NS_PER_MS;
  const deadlineMs = clock.nowMs() + graceMs + STOP_MARGIN_MS;
  const poller = new Poller(context);
  while ((await poller.observe(() => liveTasks(client, ID)))?.length !== 0) {
    if (clock.nowMs() >= deadlineMs)
      throw new PartialFailureError([
        `${name} is removed, but its tasks do not stop: deploy again once they have`,
      ]);
    poller.adjustInterval("same");
    await poller.wait();
  }
}
