/** Commands that take a task also take the name of a service with one running task. */
import type { Task } from "../../shared/docker-api/task.js";
import type { Client } from "../daemon/client.js";
import { UsageError } from "../errors.js";
import { filterQuery } from "../flags/filter.js";
import { unless } from "../optional-answer.js";

/** So many are named in the message about a service with several. */
const TASKS_SHOWN = 5;

/**
 * A container of the daemon's own host counts before a service of the same name.
 * @returns what the routes for containers understand
 * @throws UsageError the service has no running task, or several
 */
export async function containerReference(client: Client, reference: string): Promise<string> {
  const tasks = await runningTasks(client, reference);
  if (tasks === undefined) return reference;
  const local = client.request("GET /containers/:id/json", { id: reference });
  if ((await unless("refused", local)) !== undefined) return reference;
  const [only, ...others] = tasks;
  if (only === undefined) throw new UsageError(`service ${reference} has no running task`);
  if (others.length === 0) return only.ID;
  const names = tasks.map(({ ID, Slot }) => (Slot === undefined ? ID : `${reference}.${Slot}`));
  const shown = [...names.slice(0, TASKS_SHOWN), ...(names.length > TASKS_SHOWN ? ["…"] : [])];
  throw new UsageError(
    `service ${reference} has ${names.length} tasks: name one of ${shown.join(", ")}`,
  );
}

/** Ordered by slot. Undefined if no service has this name, or the host is no manager. */
export async function runningTasks(client: Client, name: string): Promise<Task[] | undefined> {
  if (name.includes(".")) return undefined; // only names of tasks have one
  const service = await unless("refused", client.request("GET /services/:id", { id: name }));
  if (service === undefined || (service.Spec.Name !== name && service.ID !== name))
    return undefined;
  const query = { filters: filterQuery({ service: [service.ID] }) };
  return (await client.request("GET /tasks", { query }))
    .filter(({ Status }) => Status.State === "running" && Status.NodeDown !== true)
    .filter(({ DesiredState: desired }) => desired === "running" || desired === "complete")
    .sort((a, b) => (a.Slot ?? 0) - (b.Slot ?? 0));
}
