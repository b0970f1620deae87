/** Waits for the end of tasks, in either swarm. */
import type { CommandContext } from "../../context.js";
import { UsageError } from "../../errors.js";
import { filterQuery } from "../../flags/filter.js";
import { Poller } from "../../output/progress/poller.js";

const ENDED = ["complete", "shutdown", "failed", "rejected", "remove", "orphaned"];

/** @throws UsageError if a task still runs after `timeoutMs` */
export async function waitUntilStopped(
  context: Pick<CommandContext, "client" | "clock" | "interrupted">,
  serviceIds: readonly string[],
  timeoutMs: number,
): Promise<void> {
  if (serviceIds.length === 0) return;
  const { client, clock } = context;
  const untilMs = clock.nowMs() + timeoutMs;
  const poller = new Poller(context);
  const query = { filters: filterQuery({ service: serviceIds }) };
  for (;;) {
    const tasks = await client.request("GET /tasks", { query });
    const running = tasks.filter(({ Status: status }) => !ENDED.includes(status.State));
    if (running.length === 0) return;
    if (clock.nowMs() >= untilMs) {
      throw new UsageError(`${running.length} old tasks do not stop (${client.address})`);
    }
    await poller.wait();
  }
}
