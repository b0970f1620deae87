/**
 * `skep network trace`: the path from a task to a name and port, as the cluster knows it, and as the
 * task's host finds it in the kernel and with test connections.
 */
import {
  PROBED_ADDRESSES_MAX,
  type ProbedConnection,
} from "../../../shared/docker-api/container-routes.js";
import type { Task } from "../../../shared/docker-api/task.js";
import { byLookupOrder, stackOfTask } from "../../../shared/model/lookup-order.js";
import { defineCommand } from "../../command.js";
import { printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { BadValueError, PartialFailureError } from "../../errors.js";
import { SERVICE_OR_TASK } from "../../flags/completion-sources.js";
import { unless } from "../../optional-answer.js";
import { runningTasks } from "../task-reference.js";
import {
  describeMissingTarget,
  describePath,
  findTarget,
  parseTarget,
  type TracedNetwork,
  type TraceTarget,
} from "./trace-path.js";

const VXLANS_OPTION = "com.docker.network.driver.overlay.vxlanid_list";
/** Outcomes that prove a reply from the destination. */
const REPLIES: ReadonlyMap<string, string> = new Map([
  ["connected", "connected"],
  ["ECONNREFUSED", "connection refused: the port is closed"],
  ["ECONNRESET", "connection reset"],
]);

export const traceCommand = defineCommand({
  name: "trace",
  summary: "Trace the path from a task to a service, and test the connection",
  synopsis: "TASK|SERVICE NAME:PORT",
  arguments: { min: 2, max: 2 },
  completion: { kind: "positions", sources: [SERVICE_OR_TASK] },
  flags: {},
  async run({ client, stdout }, { args: [reference = "", to = ""] }) {
    const { host, port } = parseTarget(to);
    const task = await taskOf(client, reference);
    const { Description } = await client.request("GET /nodes/:id", { id: task.NodeID ?? "" });
    const fromHost = Description.Hostname ?? "";
    const networks = await networksOf(client, task);
    const names = networks.map(({ name }) => name).join(", ");
    printLine(stdout, `from     ${task.Name ?? task.ID} on ${fromHost}, on ${names}`);
    const target = findTarget(host, networks);
    if (target === undefined) throw new BadValueError(describeMissingTarget(host, fromHost, names));
    printLine(stdout, `name     ${target.description}`);
    for (const endpoint of target.endpoints)
      printLine(
        stdout,
        `task     ${endpoint.name}, ${endpoint.address}, ${endpoint.state}: ${describePath(endpoint, fromHost, target.network)}`,
      );
    const lines = await runProbes(client, task, target, port);
    for (const { text } of lines) printLine(stdout, text);
    const lost = lines.filter(({ isLost }) => isLost);
    if (lost.length > 0)
      throw new PartialFailureError([
        `${lost.length} ${lost.length === 1 ? "check" : "checks"} failed`,
      ]);
  },
});

/** A service stands for its running task on the daemon's own host, or else for its first task. */
async function taskOf(client: Client, reference: string): Promise<Task> {
  const tasks = await runningTasks(client, reference);
  if (tasks?.[0] !== undefined) {
    const { Swarm } = await client.request("GET /info");
    return tasks.find(({ NodeID }) => NodeID === Swarm?.NodeID) ?? tasks[0];
  }
  if (tasks !== undefined) throw new BadValueError(`service ${reference} has no running task`);
  // This route also knows the names of slots.
  const {
    ID: id,
    Name: name,
    NodeID: node,
  } = await client.request("GET /skep/v1/tasks/:id/explain", { id: reference });
  if (node === undefined) throw new BadValueError(`${name} has no node yet`);
  return await client.request("GET /tasks/:id", { id });
}

/** Returns the task's networks in the order in which the task searches them for a name. */
async function networksOf(client: Client, task: Task): Promise<readonly TracedNetwork[]> {
  const service = await unless(
    "missing",
    client.request("GET /services/:id", { id: task.ServiceID ?? "" }),
  );
  const ids = (task.NetworksAttachments ?? [])
    .map(({ Network }) => Network?.ID)
    .filter((id) => id !== undefined);
  const shown = ids.map((id) =>
    client.request("GET /networks/:id", { id, query: { verbose: true } }),
  );
  return (await Promise.all(shown))
    .filter(({ Ingress }) => Ingress !== true)
    .sort(byLookupOrder(stackOfTask(service?.Spec.Labels, task.Spec)))
    .map(({ Name, Options, Peers, Services }) => ({
      name: Name,
      vni: Number(Options?.[VXLANS_OPTION]),
      services: Services ?? {},
      peers: Peers ?? [],
    }));
}

interface ProbeLine {
  readonly text: string;
  readonly isLost: boolean;
}

async function runProbes(
  client: Client,
  task: Task,
  { vip, endpoints }: TraceTarget,
  port: number,
): Promise<readonly ProbeLine[]> {
  const all = [...(vip === undefined ? [] : [vip]), ...endpoints.map(({ address }) => address)];
  const addresses = all.slice(0, PROBED_ADDRESSES_MAX);
  const query = { port, vip, addresses: addresses.join() };
  const { Backends, Connections } = await client.request("POST /skep/v1/containers/:id/probe", {
    id: task.ID,
    query,
  });
  const untested = {
    text: `packets  to ${all.length - addresses.length} more tasks not tested`,
    isLost: false,
  };
  return [
    ...(vip === undefined ? [] : [ruleLine(vip, Backends)]),
    ...Connections.map((connection, index) =>
      packetLine(`${addresses[index] ?? ""}:${port}`, connection),
    ),
    ...(all.length > addresses.length ? [untested] : []),
  ];
}

function ruleLine(vip: string, backends: readonly string[] | undefined): ProbeLine {
  const head = `rule     in its namespace, table skep_vip: ${vip}`;
  if (backends === undefined) return { text: `${head} has no rule`, isLost: true };
  if (backends.length === 0)
    return { text: `${head} rejects connections: the service has no tasks`, isLost: false };
  return { text: `${head} to ${backends.join(", ")}, chosen at random`, isLost: false };
}

function packetLine(
  to: string,
  { Outcome: outcome, Ms: ms, From: from }: ProbedConnection,
): ProbeLine {
  const reply = REPLIES.get(outcome);
  const result = reply ?? `no reply (${outcome})`;
  const source = from === "" ? "" : `, sent from ${from}`;
  return { text: `packet   to ${to}: ${result}, ${ms} ms${source}`, isLost: reply === undefined };
}
