/** Finds where the managers, the engines and the hosts' networks of a laboratory disagree. */
import type { Laboratory } from "../../../deploy/lab/laboratory.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import type { ServiceExplanation } from "../../../shared/docker-api/plan-and-explain.js";
import { callApi, requestApi } from "../../setup/api-client.js";
import { patienceMs } from "../../setup/patience.js";
import { type ClusterView, readView } from "./cluster-view.js";
import { networkDifferences, readHostNetwork } from "./host-networks.js";

export interface Exceptions {
  /** Hosts that are lost, or whose daemons do not run. Their nodes must be down. */
  readonly without?: readonly string[];
  /** Services whose tasks may wait, for example for a node. */
  readonly waiting?: readonly string[];
}

const ENDED = ["complete", "shutdown", "failed", "rejected", "orphaned"];
const ANSWER_LIMIT_MS = patienceMs(5_000);

/**
 * Looks at the next party only if the earlier ones agree, because each costs more than the last.
 * @param manager the host whose manager is asked
 * @returns empty if all agree
 */
export async function disagreements(
  lab: Laboratory,
  manager: string,
  { without = [], waiting = [] }: Exceptions,
): Promise<string[]> {
  const socket = lab.host(manager).skepSocket;
  const before = await readView(socket);
  const unfinished = await unfinishedServices(socket, waiting);
  if (unfinished.length > 0) return unfinished;
  const view = await readView(socket);
  // Otherwise the leader had nothing left to do in another state than this one.
  if (statesOf(before) !== statesOf(view)) return ["nodes or tasks have changed during the look"];
  const present = view.nodes.filter((node) => !without.includes(hostOf(node)));
  const hosts = present.map(hostOf);
  const stages = [
    () => [...nodeDifferences(view, without), ...unsettledTasks(view, hosts)],
    () => managerDifferences(lab, present),
    () => onEach(hosts, (host) => engineDifferences(lab, view, host)),
    () =>
      onEach(hosts, async (host) => {
        const clients = view.tasks.filter((task) => task.host === host && task.isServing);
        const probe = { host, clients, answerLimitMs: ANSWER_LIMIT_MS };
        return networkDifferences(view, await readHostNetwork(lab, view, probe));
      }),
  ];
  for (const stage of stages) {
    const found = await stage();
    if (found.length > 0) return found;
  }
  return [];
}

function statesOf({ nodes, tasks }: ClusterView): string {
  return JSON.stringify([
    nodes.map(({ ID, Status }) => [ID, Status.State]),
    tasks.map(({ DesiredState, ID, Status }) => [ID, DesiredState, Status.State]),
  ]);
}

async function unfinishedServices(socket: string, waiting: readonly string[]): Promise<string[]> {
  const services = await requestApi<{ ID: string }[]>(socket, { path: "/services" });
  return onEach(services, async ({ ID }) => {
    const path = `/skep/v1/services/${ID}/explain`;
    const { Name, Next, Outlook, Waiting } = await requestApi<ServiceExplanation>(socket, { path });
    const isDone = Next.length === 0 && (Outlook === "rest" || waiting.includes(Name));
    return isDone ? [] : [`service ${Name} is not at rest: ${JSON.stringify({ Next, Waiting })}`];
  });
}

function nodeDifferences({ nodes }: ClusterView, without: readonly string[]): string[] {
  return nodes.flatMap((node) => {
    const due = without.includes(hostOf(node)) ? "down" : "ready";
    const { State, Message = "" } = node.Status;
    return State === due ? [] : [`${hostOf(node)} is ${State}, not ${due}: ${Message}`];
  });
}

function unsettledTasks({ services, tasks }: ClusterView, hosts: readonly string[]): string[] {
  const updating = services.filter(({ UpdateStatus }) =>
    ["updating", "rollback_started"].includes(UpdateStatus?.State ?? ""),
  );
  const changing = tasks.filter(
    (task) => hosts.includes(task.host) && !task.isServing && !ENDED.includes(task.Status.State),
  );
  return [
    ...updating.map(({ Spec }) => `service ${Spec.Name} is being updated`),
    ...changing.map((task) => `${task.Name} is ${task.Status.State}, desired ${task.DesiredState}`),
  ];
}

/** Each node has the role of its spec, and all managers have the same state and reach each other. */
async function managerDifferences(lab: Laboratory, nodes: readonly Node[]): Promise<string[]> {
  const managers = nodes.filter(({ Spec }) => Spec.Role === "manager").map(hostOf);
  const states = await onEach(managers, async (host) => {
    const { skepSocket } = lab.host(host);
    const reached = (await requestApi<Node[]>(skepSocket, { path: "/nodes" }))
      .filter(({ ManagerStatus }) => ManagerStatus?.Reachability === "reachable")
      .map(hostOf);
    if (String(reached.toSorted()) !== String(managers.toSorted()))
      throw new Error(`${host} reaches the managers ${String(reached)}, not ${String(managers)}`);
    return [JSON.stringify(await requestApi(skepSocket, { path: "/skep/v1/state" }))];
  });
  return new Set(states).size === 1 ? [] : [`the managers' states differ: ${states.join(" ")}`];
}

/** Exactly the running tasks have running containers, and these pass their health checks. */
async function engineDifferences(
  lab: Laboratory,
  { tasks }: ClusterView,
  host: string,
): Promise<string[]> {
  type Container = { Id: string; Names: string[]; Status: string; Labels: Record<string, string> };
  const { dockerSocket } = lab.host(host);
  const all = await requestApi<Container[]>(dockerSocket, { path: "/containers/json" });
  const listed = all.filter(({ Labels }) => "com.docker.swarm.task.id" in Labels);
  const due = tasks.filter((task) => task.host === host && task.isServing);
  const ids = due.map(({ Status }) => Status.ContainerStatus?.ContainerID);
  const running: Container[] = [];
  for (const container of listed)
    if (ids.includes(container.Id) || (await isRunning(dockerSocket, container.Id)))
      running.push(container);
  return [
    ...running
      .filter(({ Id, Status }) => !ids.includes(Id) || /unhealthy|starting/.test(Status))
      .map(({ Names, Status }) => `${host} runs ${String(Names)}: ${Status}`),
    ...due
      .filter((_, index) => running.every(({ Id }) => Id !== ids[index]))
      .map(({ Name }) => `${host} does not run ${Name}`),
  ];
}

/** Docker goes on listing a container as running that has ended while its disk was full. */
async function isRunning(socket: string, id: string): Promise<boolean> {
  const { json } = await callApi(socket, { path: `/containers/${id}/json` });
  return (json as { State?: { Running: boolean } } | undefined)?.State?.Running === true;
}

async function onEach<T>(items: readonly T[], find: (item: T) => Promise<string[]>) {
  return (await Promise.all(items.map(find))).flat();
}

function hostOf({ Description }: Node): string {
  return Description.Hostname ?? "";
}
