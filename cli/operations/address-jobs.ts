/** Waits until address jobs have applied the addresses of the routers. */
import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import type { AddressJobStatus } from "../../shared/docker-api/routes.js";
import { isAddressJob } from "../../shared/model/schedule.js";
import { printable } from "../../shared/printable-text.js";
import { type CommandContext, printLine } from "../context.js";
import { PartialFailureError } from "../errors.js";
import { Poller } from "../output/progress/poller.js";
import { listRoutes, type RouteWait } from "./routes.js";

/** How long a command waits for a job in each state. */
const WAIT_MS: Record<AddressJobStatus["State"], number> = {
  applied: 0,
  suspended: 0,
  // The leader may not have given a new job its routers yet.
  waiting: 3 * SECOND_MS,
  // A retry on another node may succeed.
  failing: 20 * SECOND_MS,
  // This is more than the default timeout of a run.
  applying: 3 * MINUTE_MS,
};

/** Returns after Ctrl-C. @throws PartialFailureError if one of these jobs fails or does not finish */
export async function waitForAddressJobs(context: CommandContext, wait: RouteWait): Promise<void> {
  if (!wait.specs.some(isAddressJob)) return;
  const jobs = await settledJobs(context, wait).catch((error: unknown) => {
    if (!context.interrupted.aborted) throw error;
    return [];
  });
  const failures: string[] = [];
  for (const { Applied, Problems, ServiceName, State } of jobs) {
    const causes = Problems.join("; ") || `see skep service explain ${ServiceName}`;
    const problem = printable(`address job ${ServiceName} is ${State}: ${causes}`);
    if (State === "failing" || State === "applying") failures.push(problem);
    if (State === "waiting") printLine(context.stderr, `WARNING: ${problem}`);
    if (State === "applied" && !wait.isQuiet)
      printLine(context.stdout, `${ServiceName} has applied ${Applied.join(", ")}`);
  }
  if (failures.length > 0) throw new PartialFailureError(failures);
}

async function settledJobs(context: CommandContext, wait: RouteWait): Promise<AddressJobStatus[]> {
  const { client, clock, stdout } = context;
  const poller = new Poller(context);
  const startMs = clock.nowMs();
  for (let isAnnounced = wait.isQuiet; ; isAnnounced = true) {
    const list = await listRoutes(client);
    const jobs = (list.AddressJobs ?? []).filter(({ ServiceID, ServiceName }) =>
      wait.services.some((one) => one === ServiceID || one === ServiceName),
    );
    if (jobs.every(({ State }) => clock.nowMs() - startMs >= WAIT_MS[State])) return jobs;
    if (!isAnnounced) printLine(stdout, "Waiting for address jobs");
    poller.adjustInterval("same");
    await poller.wait();
  }
}
