/** The nodes, services and tasks of a cluster, as one manager reports them. */
import type { Node } from "../../../shared/docker-api/node-spec.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import type { Task } from "../../../shared/docker-api/task.js";
import { requestApi } from "../../setup/api-client.js";

export interface ClusterView {
  readonly nodes: readonly Node[];
  readonly services: readonly Service[];
  readonly tasks: readonly TaskView[];
}

export interface TaskView extends Task {
  /** Empty before the task is assigned. */
  readonly host: string;
  /** The address of its host for traffic between tasks. */
  readonly underlay: string;
  /** Whether the task must get connections. */
  readonly isServing: boolean;
  /** When it or its node last changed, Unix time. */
  readonly changedMs: number;
  /** Its IPv4 addresses by the name of the network. */
  readonly addresses: ReadonlyMap<string, string>;
}

export async function readView(socket: string): Promise<ClusterView> {
  const [nodes, services, tasks] = await Promise.all([
    requestApi<Node[]>(socket, { path: "/nodes" }),
    requestApi<Service[]>(socket, { path: "/services" }),
    requestApi<Task[]>(socket, { path: "/tasks" }),
  ]);
  return { nodes, services, tasks: tasks.map((task) => viewOf(task, nodes)) };
}

/** @param addresses each with the length of its prefix */
export function ipv4Among(addresses: readonly (string | undefined)[]): string | undefined {
  return addresses.find((address) => address?.includes("."))?.split("/")[0];
}

function viewOf(task: Task, nodes: readonly Node[]): TaskView {
  const node = nodes.find(({ ID }) => ID === task.NodeID);
  const addresses = (task.NetworksAttachments ?? []).flatMap(({ Network, Addresses = [] }) => {
    const address = ipv4Among(Addresses);
    return address === undefined ? [] : [[Network?.Spec?.Name ?? "", address] as const];
  });
  return {
    ...task,
    host: node?.Description.Hostname ?? "",
    underlay: node?.Description.Network?.DataPathAddr ?? node?.Status.Addr ?? "",
    isServing:
      task.DesiredState === "running" &&
      task.Status.State === "running" &&
      task.Status.Message !== "unhealthy" &&
      node?.Status.State !== "down",
    changedMs: Math.max(...[task, node ?? task].map(({ UpdatedAt }) => Date.parse(UpdatedAt))),
    addresses: new Map(addresses),
  };
}
