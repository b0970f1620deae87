/** Finds the tasks of a removed service that have not stopped yet. */
import type { Task } from "../../shared/docker-api/task.js";
import type { Client } from "../daemon/client.js";
import { filterQuery } from "../flags/filter.js";

const ENDED = ["complete", "shutdown", "failed", "rejected", "remove", "orphaned"];

/** The `service` filter cannot find a removed service, but its tasks' names begin with its id. */
export function liveTasks(client: Client, id: string): Promise<Task[]> {
  return findLiveTasks(client, { name: [id] });
}

export async function findLiveTasks(
  client: Client,
  filters: Readonly<Record<string, string[]>>,
): Promise<Task[]> {
  const tasks = await client.request("GET /tasks", { query: { filters: filterQuery(filters) } });
  const nodes = await client.request("GET /nodes");
  const live = new Set(nodes.filter(({ Status }) => Status.State !== "down").map(({ ID }) => ID));
  return tasks.filter(
    ({ NodeID = "", Status }) => live.has(NodeID) && !ENDED.includes(Status.State),
  );
}
