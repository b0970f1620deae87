// What the leader does with a node that reports a fault of its network.
import { afterEach, beforeEach, expect, test } from "vitest";

import { RoutePublisher } from "../../manager/features/routes/route-publisher.js";
import { NodeNetworksIndex } from "../../manager/networks/state/core/node-networks.js";
import { Availability } from "../../manager/orchestration/orchestrator/core/availability.js";
import type { RouteTable } from "../../shared/model/route-table.js";
import { testLogger } from "../setup/bug-watch.js";
import { SimulatedSwarm } from "../setup/simulated-swarm.js";

const HOSTS = ["manager1", "n1", "n2"];
const Fault = { Cause: "has no address", Remedy: "Give it one." };

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
  await swarm.skep("network create --driver overlay back");
  await swarm.skep("network create --driver overlay --ingress ingress");
});
afterEach(() => swarm[Symbol.asyncDispose]());

const settle = () => swarm.clock.sleep(3_000, new AbortController().signal);
const nameOf = (id: string | undefined) => HOSTS.find((host) => swarm.nodeId(host) === id) ?? "-";

async function create(name: string, flags: string): Promise<void> {
  const run = await swarm.skep(`service create -d --no-resolve-image --name ${name} ${flags} v1`);
  expect(run.status, run.stderr).toBe(0);
  await settle();
}

const KINDS = ["Fault", "FirewallFault"] as const;

async function setFaults(kind: (typeof KINDS)[number], faulty: string[]): Promise<void> {
  for (const host of HOSTS)
    await swarm.report(host, { Network: faulty.includes(host) ? { [kind]: Fault } : {} });
  await settle();
}

async function places(service: string): Promise<string[]> {
  const tasks = await swarm.tasks(service);
  return tasks.map(({ NodeID, Status }) => `${nameOf(NodeID)} ${Status.State}`).sort();
}

test("only tasks with networks avoid the node, and the commands say why", async () => {
  await setFaults("Fault", ["n1"]);
  await create("web", "--network back --constraint node.hostname==n1");
  await create("plain", "--constraint node.hostname==n1");
  expect(await places("plain")).toEqual(["n1 running"]);
  expect((await swarm.tasks("web"))[0]?.Status.Err).toContain("network does not work on 1 node");
  expect((await swarm.skep("service explain web")).stdout).toContain("has no address");
  expect((await swarm.skep("node ls")).stderr).toBe("WARNING: n1 has no address. Give it one.\n");
  expect((await swarm.skep("node inspect --pretty n1")).stdout).toContain("Give it one.");
  await setFaults("Fault", []);
  expect(await places("web")).toEqual(["n1 running"]);
});

test("a task that waits for its networks moves, unless it would get no successor", async () => {
  swarm.hosts.disconnect(swarm.nodeId("n1"));
  await create("web", "--network back --replicas 3");
  await create("once", "--network back --replicas 3 --restart-condition none");
  expect(await places("web")).toContain("n1 assigned");
  await setFaults("Fault", ["n1"]);
  expect(await places("once")).toContain("n1 assigned");
  expect((await swarm.skep("service explain once")).stdout).toContain("n1 has no address");
  swarm.hosts.reconnect(swarm.nodeId("n1"));
  await settle();
  expect((await places("web")).join()).toMatch(/^((manager1|n2) running,?){3}$/);
});

test("a node with a fault of its firewall gets only the tasks that no other node can take", async () => {
  await setFaults("FirewallFault", ["n1"]);
  await create("web", "--network back --replicas 3");
  expect((await places("web")).join()).toMatch(/^((manager1|n2) running,?){3}$/);
  const tasks = await swarm.tasks("web");
  expect((await swarm.skep("service rebalance web")).status).toBe(0);
  expect(await swarm.tasks("web")).toEqual(tasks);
  await setFaults("FirewallFault", HOSTS);
  await create("blog", "--network back --replicas 3");
  expect(await places("blog")).toEqual(HOSTS.map((host) => `${host} running`));
});

test("an update prefers the room of the former task to a node with a fault", async () => {
  await setFaults("FirewallFault", ["n1", "n2"]);
  await create("web", "--publish mode=host,published=80,target=80");
  const [former] = await swarm.tasks("web");
  await swarm.skep("service update --force --update-order stop-first web");
  const running = (await swarm.tasks("web")).filter(({ Status }) => Status.State === "running");
  expect(running.map(({ NodeID }) => nameOf(NodeID))).toEqual(["manager1"]);
  expect(running[0]!.ID).not.toBe(former!.ID);
});

test.each(KINDS)("%s: tasks stay, and get connections only as a last resort", async (kind) => {
  await create("web", "--network back --replicas 3 --publish 8080:80 --min-available 2");
  const { store } = swarm.api;
  const index = new NodeNetworksIndex(store.committed);
  store.watch(({ events }) => {
    for (const event of events) index.observe(event, store.committed);
  });
  const backends = (): string[] => {
    index.update(store.committed);
    const { networks, ports } = index.of(swarm.nodeId("n2"))!;
    const ofVip = networks.find(({ name }) => name === "back")!.services[0]!.backends;
    expect(ofVip).toHaveLength(ports[0]!.backends.length);
    return ports[0]!.backends.map(({ nodeId }) => nameOf(nodeId)).sort();
  };
  const tasks = await swarm.tasks("web");
  expect(backends()).toEqual(HOSTS);
  await setFaults(kind, ["n1"]);
  expect(backends()).toEqual(["manager1", "n2"]);
  const availability = Availability.of(store.committed, store.committed.serviceByName("web"));
  expect(availability?.ready).toBe(2);
  await setFaults(kind, HOSTS);
  expect(backends()).toEqual(HOSTS);
  expect(await swarm.tasks("web")).toEqual(tasks);
});

test.each(KINDS)("%s: a router is withdrawn only if the others can serve", async (kind) => {
  swarm.keepRouters();
  await create("web", "--network back --replicas 3 --route web.test:80");
  let withdrawn: string[] = [];
  const sendRoutes = (json: string): void => {
    withdrawn = ((JSON.parse(json) as RouteTable).withdrawnRouters ?? []).map(nameOf);
  };
  const sessions = new Map([[swarm.nodeId("n1"), { sendRoutes }]]);
  const publisher = new RoutePublisher({
    store: swarm.api.store,
    clock: swarm.clock,
    logger: testLogger,
    sessions,
  });
  await setFaults(kind, ["n1"]);
  expect(withdrawn).toEqual(["n1"]);
  await setFaults(kind, HOSTS);
  expect(withdrawn).toEqual([]);
  await setFaults(kind, []);
  await create("blog", "--network back --constraint node.hostname==n1 --route blog.test:80");
  await setFaults(kind, ["n1", "n2"]);
  expect(withdrawn).toEqual(["n2"]);
  publisher.close();
});
