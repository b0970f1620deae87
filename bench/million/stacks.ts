/**
 * One run of a cluster as people use it: a stack for each node, each with an overlay network and a route,
 * and every tenth with a published port. Then single changes, single lost hosts, and the loss of the leader.
 * All is in one network namespace, whose firewall drops the probes to a lost host.
 *
 * A stack has three services with 20 tasks in all, and three nodes are routers. The agents'
 * processes join one after the other, to avoid their pauses. A lost host is a suspended process.
 *
 * The data sent grows faster than the stacks because of published ports and routers, whose shares
 * were not measured. Sending to the agents takes 18 % of the leader's time, and reading their
 * messages 8 %. The ingress network could leave out most nodes.
 */
import { setTimeout as sleep } from "node:timers/promises";

import type { Node } from "../../shared/docker-api/node-spec.js";
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { Swarm } from "../../shared/docker-api/swarm-spec.js";
import { ROUTE_LABEL } from "../../shared/model/route.js";
import { STACK_LABEL } from "../../shared/model/stack.js";
import { namespacePath, Namespaces, runInside } from "../../test/network/namespaces.js";
import { inParallel, numbers } from "../in-parallel.js";
import { type Figure, median, type Progress } from "../report.js";
import { waitUntil } from "../wait-until.js";
import { FLEETS, HugeCluster, LIMIT_MS } from "./huge-cluster.js";
import type { ManagerProcess } from "./manager-process.js";
import { CALLERS, create, Measurement } from "./measurement.js";

const REPLICAS = { web: 3, api: 5, worker: 12 } as const;
const TASKS_PER_STACK = REPLICAS.web + REPLICAS.api + REPLICAS.worker;
const STACKS_PER_PUBLISHED_PORT = 10;
/** A router is on the network of every routed service, so a large cluster has them on a few nodes. */
const ROUTERS = 3;
const [CHANGES, LOSSES] = [3, 5];
/** Enough for the work that follows a change. */
const SETTLE_MS = 3_000;
/** Before a single change, so that it does not wait for the pace of earlier ones. */
const QUIET_MS_PER_NODE = 10;
/** The leader lets its witnesses try every node before they count against one. */
const BASELINE_MS = 20_000;
const POLL_EVERY_MS = 50;

export async function runStacks(nodes: number, progress: Progress): Promise<Figure[]> {
  using spaces = new Namespaces();
  const namespace = spaces.add("cluster");
  await using cluster = new HugeCluster(["nsenter", `--net=${namespacePath(namespace)}`]);
  const run = await Measurement.begin(cluster, `${nodes} nodes`, progress);
  const { fleets } = cluster;
  await run.timed("joined_s", async () => {
    // Ten busy processes on one core would pause for longer than a small cluster lets a node be silent.
    for (let fleet = 0; fleet < FLEETS; fleet++)
      await cluster.addAgents(nodes / FLEETS, "networked", 1);
  });
  await cluster.addAgents(LOSSES, "networked", LOSSES);
  run.add({ name: "nodes_down_while_joining", value: run.down.size, unit: "count", target: 0 });
  const joinedMs = performance.now();
  await chooseRouters(await cluster.leader());

  const [tasks, beforeBytes] = [nodes * TASKS_PER_STACK + ROUTERS, fleets.receivedBytes];
  await run.startTasks(tasks, (leader) =>
    inParallel(numbers(nodes), CALLERS, (number) => deployStack(leader, number)),
  );
  await sleep(SETTLE_MS);
  run.add({ name: "sent_mb", value: (fleets.receivedBytes - beforeBytes) / 1e6, unit: "MB" });

  const changes: Change[] = [];
  while (changes.length < CHANGES)
    changes.push(await addPublishedTask(cluster, tasks + changes.length + 1));
  run.add({ name: "change_s", value: median(changes.map(({ seconds }) => seconds)), unit: "s" });
  const bytes = median(changes.map((change) => change.bytes));
  run.add({ name: "change_bytes_per_node", value: bytes / (nodes + LOSSES), unit: "B" });

  await sleep(Math.max(0, joinedMs + BASELINE_MS - performance.now()));
  const replacedS: number[] = [];
  while (replacedS.length < LOSSES)
    replacedS.push(await loseHost(cluster, namespace, tasks + CHANGES));
  const note = `the worst of ${replacedS.map((one) => one.toFixed(1)).join(", ")}`;
  run.add({ name: "lost_host_s", value: Math.max(...replacedS), unit: "s", target: 3, note });

  await run.loseLeader(nodes);
  run.add({ name: "other_nodes_down", value: run.down.size - LOSSES, unit: "count", target: 0 });
  return run.figures;
}

async function chooseRouters({ api }: ManagerProcess): Promise<void> {
  const nodes = await api.call<Node[]>("GET", "/nodes");
  const first = nodes.filter(({ Description }) => /^fleet\d-0$/.test(Description.Hostname ?? ""));
  for (const { ID, Spec, Version } of first.slice(0, ROUTERS))
    await api.call("POST", `/nodes/${ID}/update?version=${Version.Index}`, {
      ...Spec,
      Labels: { edge: "true" },
    });
  const { Spec, Version } = await api.call<Swarm>("GET", "/swarm");
  const Labels = { "skep.router.constraints": "node.labels.edge==true" };
  await api.call("POST", `/swarm/update?version=${Version.Index}`, { ...Spec, Labels });
}

async function deployStack(leader: ManagerProcess, number: number): Promise<void> {
  const stack = `stack${number}`;
  const Labels = { [STACK_LABEL]: stack };
  const network = { Name: `${stack}_default`, Driver: "overlay", Labels };
  await create(leader, "networks", network);
  const specOf = (name: keyof typeof REPLICAS): ServiceSpec => ({
    Name: `${stack}_${name}`,
    Labels,
    TaskTemplate: {
      ContainerSpec: { Image: "none" },
      Networks: [{ Target: network.Name, Aliases: [name] }],
      Placement: { Constraints: ["node.role==worker"] },
    },
    Mode: { Replicated: { Replicas: REPLICAS[name] } },
  });
  const Ports = number % STACKS_PER_PUBLISHED_PORT === 0 ? [{ TargetPort: 80 }] : [];
  await create(leader, "services", specOf("worker"));
  await create(leader, "services", { ...specOf("api"), EndpointSpec: { Ports } });
  await create(leader, "services", {
    ...specOf("web"),
    Labels: { ...Labels, [ROUTE_LABEL]: `${stack}.test:80` },
  });
}

interface Change {
  /** Until the task runs, and every node has it as a backend of the port. */
  readonly seconds: number;
  readonly bytes: number;
}

/** The change that the most nodes must learn of. @param tasks run afterwards */
async function addPublishedTask(cluster: HugeCluster, tasks: number): Promise<Change> {
  const [{ api }, { fleets }] = [await cluster.leader(), cluster];
  const { ID, Spec, Version } = await api.call<Service>("GET", "/services/stack0_api");
  const Mode = { Replicated: { Replicas: (Spec.Mode?.Replicated?.Replicas ?? 0) + 1 } };
  const { backends, connected } = await fleets.report();
  await sleep(SETTLE_MS + connected * QUIET_MS_PER_NODE);
  const [beganMs, beforeBytes] = [performance.now(), fleets.receivedBytes];
  await api.call("POST", `/services/${ID}/update?version=${Version.Index}`, { ...Spec, Mode });
  const isEverywhere = async (): Promise<boolean> => {
    const now = await fleets.report();
    return now.running === tasks && now.backends === backends + connected;
  };
  await waitUntil(isEverywhere, LIMIT_MS, POLL_EVERY_MS);
  return {
    seconds: (performance.now() - beganMs) / 1_000,
    bytes: fleets.receivedBytes - beforeBytes,
  };
}

/** @returns the seconds until its tasks run on other nodes */
async function loseHost(
  { fleets }: HugeCluster,
  namespace: string,
  tasks: number,
): Promise<number> {
  const beganMs = performance.now();
  const subnet = fleets.stopOne();
  const chain = `chain input { type filter hook input priority 0; ip daddr ${subnet} drop; }`;
  runInside(namespace, ["nft", `table ip lost { ${chain}; }`]);
  await waitUntil(async () => (await fleets.report()).running >= tasks, LIMIT_MS, POLL_EVERY_MS);
  const seconds = (performance.now() - beganMs) / 1_000;
  await sleep(SETTLE_MS);
  return seconds;
}
