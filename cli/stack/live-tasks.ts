/** Finds the tasks of a removed service that have not stopped yet, and waits for them. */
import { MINUTE_MS, NS_PER_MS } from "../../shared/core/time.js";
import type { Task } from "../../shared/docker-api/task.js";
import { type CommandContext, printLine } from "../context.js";
import type { Client } from "../daemon/client.js";
import { PartialFailureError } from "../errors.js";
import { filterQuery } from "../flags/filter.js";
import { Poller } from "../output/progress/poller.js";

const ENDED = ["complete", "shutdown", "failed", "rejected", "remove", "orphaned"];

/** Beyond the grace period: for requests under way, and until a silent node counts as down. */
const STOP_MARGIN_MS = 5 * MINUTE_MS;

/** No filter knows a removed service, but the names of its tasks begin with its id. */
export function liveTasks(client: Client, id: string): Promise<Task[]> {
  return findLiveTasks(client, { name: [id] });
}

export async function findLiveTasks(
  client: Client,
  filters: Readonly<Record<string, string[]>>,
): Promise<Task[]> {
  const tasks = await client.request("GET /tasks", { query: { filters: filterQuery(filters) } });
  const nodes = await client.request("GET /nodes");
  const live = new Set(nodes.flatMap(({ ID, Status }) => (Status.State === "down" ? [] : ID)));
  return tasks.filter(
    ({ NodeID = "", Status }) => live.has(NodeID) && !ENDED.includes(Status.State),
  );
}

/**
 * @param which names the tasks for people
 * @param find returns those that have not stopped
 * @throws PartialFailureError if they do not stop
 */
export async function waitUntilStopped(
  context: CommandContext,
  which: string,
  find: () => Promise<readonly Task[]>,
): Promise<void> {
  const { clock, stdout } = context;
  const poller = new Poller(context);
  const startMs = clock.nowMs();
  let graceMs: number | undefined;
  for (;;) {
    const tasks = await poller.observe(find);
    if (tasks?.length === 0) return;
    if (tasks !== undefined && graceMs === undefined) {
      printLine(stdout, `Waiting until ${which} have stopped`);
      const periods = tasks.map(({ Spec }) => Spec.ContainerSpec?.StopGracePeriod ?? 0);
      graceMs = Math.max(...periods) / NS_PER_MS;
    }
    if (clock.nowMs() - startMs >= (graceMs ?? 0) + STOP_MARGIN_MS)
      throw new PartialFailureError([`${which} do not stop: deploy again once they have`]);
    poller.adjustInterval("same");
    await poller.wait();
  }
}
