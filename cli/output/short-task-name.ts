/** The names of tasks in the commands of a project: `web.2`, or `agent.host1` for a global service. */
import type { Task } from "../../shared/docker-api/task.js";
import type { NameResolver } from "./name-resolver.js";

export async function shortTaskName(task: Task, names: NameResolver): Promise<string> {
  const service = await names.service(task.ServiceID ?? "");
  return `${service}.${replicaNumber(task) ?? (await names.node(task.NodeID ?? ""))}`;
}

/** The API counts the slots of a job from 0, but a project counts all replicas from 1. */
export function replicaNumber({ JobIteration, Slot }: Task): number | undefined {
  return Slot === undefined || JobIteration === undefined ? Slot : Slot + 1;
}
