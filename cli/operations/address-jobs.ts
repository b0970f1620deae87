/** Waits until address jobs have applied the addresses of the routers. */
import type { RouteList } from "../../shared/docker-api/routes.js";
import { isAddressJob } from "../../shared/model/schedule.js";
import { printable } from "../../shared/printable-text.js";
import {
  addressJobFailures,
  areAddressJobsSettled,
  describeAddressJob,
  routesOfServices,
} from "../../shared/rollout/core/route-waits.js";
import { type CommandContext, printLine } from "../context.js";
import { PartialFailureError } from "../errors.js";
import { Poller } from "../output/progress/poller.js";
import { listRoutes, type RouteWait } from "./routes.js";

/**
 * Returns without an error after Ctrl-C.
 * @throws PartialFailureError if one of these jobs fails or does not finish
 */
export async function waitForAddressJobs(context: CommandContext, wait: RouteWait): Promise<void> {
  if (!wait.specs.some(isAddressJob)) return;
  const list = await settledJobs(context, wait).catch((error: unknown) => {
    if (!context.interrupted.aborted) throw error;
  });
  if (list === undefined) return;
  reportAddressJobs(context, list, wait);
  const failures = addressJobFailures(list);
  if (failures.length > 0)
    throw new PartialFailureError(failures.map((failure) => printable(failure)));
}

export function reportAddressJobs(
  { stderr, stdout }: CommandContext,
  { AddressJobs = [] }: RouteList,
  { isQuiet }: Pick<RouteWait, "isQuiet">,
): void {
  for (const job of AddressJobs) {
    if (job.State === "waiting")
      printLine(stderr, `WARNING: ${printable(describeAddressJob(job))}`);
    if (job.State === "applied" && !isQuiet)
      printLine(stdout, `${job.ServiceName} has applied ${job.Applied.join(", ")}`);
  }
}

async function settledJobs(context: CommandContext, wait: RouteWait): Promise<RouteList> {
  const { client, clock, stdout } = context;
  const poller = new Poller(context);
  const startMs = clock.nowMs();
  for (let isAnnounced = wait.isQuiet; ; isAnnounced = true) {
    const list = routesOfServices(await listRoutes(client), wait.services);
    if (areAddressJobsSettled(list, clock.nowMs() - startMs)) return list;
    if (!isAnnounced) printLine(stdout, "Waiting for address jobs");
    poller.backOff();
    await poller.wait();
  }
}
