/** When a silent node is down, with real dispatchers and agents in simulated time. */
import { expect, test } from "vitest";

import type { NodeId } from "../../../shared/model/ids.js";
import { cutHost } from "./faults.js";
import { createWeb } from "./run-simulation.js";
import { SimCluster } from "./sim-cluster.js";

function start(hosts = 3, managers = 1) {
  return SimCluster.start({
    seed: "witnesses",
    managers,
    workers: hosts,
    ownWorkers: managers,
    hasWitnesses: true,
  });
}

const stateOf = (cluster: SimCluster, name: string) =>
  cluster.view.node(name as NodeId)!.status.state;

async function downAfterMs(cluster: SimCluster, name: string, limitMs = 60_000) {
  for (let ms = 0; ms < limitMs; ms += 50) {
    if (stateOf(cluster, name) === "down") return ms;
    await cluster.clock.advance(50);
  }
  return Infinity;
}

function expectBetween(value: number, least: number, most: number) {
  expect(value).toBeGreaterThanOrEqual(least);
  expect(value).toBeLessThanOrEqual(most);
}

test.each([3, 9])("a host that none of %i reaches is down after a probe", async (hosts) => {
  const cluster = await start(hosts);
  cutHost(cluster, "w3");
  expectBetween(await downAfterMs(cluster, "w3"), 900, 1_650);
});

test("two hosts have no witnesses", async () => {
  const cluster = await start(2);
  cutHost(cluster, "w2");
  expectBetween(await downAfterMs(cluster, "w2"), 2_500, 3_150);
});

test("a frozen host, whose kernel answers, has the whole silence limit", async () => {
  const cluster = await start();
  cluster.workers[2]!.process!.stop();
  expectBetween(await downAfterMs(cluster, "w3"), 2_500, 3_150);
});

test("the silence limit applies while a witness does not answer", async () => {
  const cluster = await start(4);
  cluster.workers[1]!.probeLoss = "results";
  cutHost(cluster, "w3");
  expectBetween(await downAfterMs(cluster, "w3"), 2_500, 3_150);
});

test("a witness that has never reached a node does not count against it", async () => {
  const cluster = await start();
  cluster.network.link("w2", "w3").state = "cut";
  cluster.elect(0);
  await cluster.clock.advance(5_000);
  cutHost(cluster, "w3");
  expectBetween(await downAfterMs(cluster, "w3"), 2_500, 3_150);
});

test("nor does one whose probes a new firewall drops", async () => {
  const cluster = await start();
  cluster.network.link("w2", "w3").state = "cut";
  await cluster.clock.advance(300_000);
  cutHost(cluster, "w3");
  expectBetween(await downAfterMs(cluster, "w3"), 2_500, 3_150);
});

test.each([
  ["a raised silence limit is not shortened", { SilenceLimit: 10e9 }, 9_500, 10_150],
  ["frequent heartbeats do not shorten the first second", { HeartbeatPeriod: 1e8 }, 1_300, 1_650],
])("%s", async (_what, Dispatcher, leastMs, mostMs) => {
  const cluster = await start();
  const { spec, version } = cluster.view.cluster()!;
  await cluster.change({
    kind: "update-cluster",
    expectedVersion: version,
    spec: { ...spec, Dispatcher },
  });
  await cluster.clock.advance(2_000);
  cutHost(cluster, "w3");
  expectBetween(await downAfterMs(cluster, "w3"), leastMs, mostMs);
});

test.each([
  ["w3", "m1"],
  ["m1", "w3"],
])("a node keeps its tasks while only %s > %s is cut", async (from, to) => {
  const cluster = await start();
  await createWeb(cluster, 6, []);
  const tasks = cluster.view.tasks();
  cluster.network.link(from, to).state = "cut";
  expect(await downAfterMs(cluster, "w3")).toBe(Infinity);
  expect(stateOf(cluster, "w3")).toBe("disconnected");
  cluster.network.link(from, to).state = "open";
  await cluster.clock.advance(2_000);
  expect(stateOf(cluster, "w3")).toBe("ready");
  expect(cluster.view.tasks()).toEqual(tasks);
});

test("a node that only witnesses reach is down after five minutes", async () => {
  const cluster = await start();
  cluster.network.link("w3", "m1").state = "cut";
  expectBetween(await downAfterMs(cluster, "w3", 400_000), 299_000, 301_000);
});

test("a leader that is cut off waits for the session limit", async () => {
  const cluster = await start();
  const repair = cutHost(cluster, "m1");
  expect(await downAfterMs(cluster, "w3", 25_000)).toBe(Infinity);
  repair();
  expect(await downAfterMs(cluster, "w3", 10_000)).toBe(Infinity);
  cutHost(cluster, "m1");
  expectBetween(await downAfterMs(cluster, "w3"), 29_000, 31_000);
});

test("a new leader probes its predecessor as soon as agents report its silence", async () => {
  const cluster = await start(5, 3);
  cutHost(cluster, "m1");
  await cluster.clock.advance(900);
  cluster.elect(1);
  // On its own it would wait for a second, and then for the probe.
  expect(await downAfterMs(cluster, "m1")).toBeLessThan(1_400);
});

test("the tasks of a lost node have new nodes as soon as it is down, however slow commits are", async () => {
  const cluster = await start();
  await createWeb(cluster, 6, []);
  cluster.commitMs = 500;
  cutHost(cluster, "w3");
  await downAfterMs(cluster, "w3");
  const active = cluster.view.tasks().filter(({ desired }) => desired === "running");
  expect(active.map(({ nodeId }) => nodeId ?? "").toSorted()).toEqual([
    "m1",
    "m1",
    "m1",
    "w2",
    "w2",
    "w2",
  ]);
});

/** Ends the daemon of the last host, whose kernel goes on answering. */
async function stopDaemon(cluster: SimCluster, forMs: number) {
  const worker = cluster.workers.at(-1)!;
  worker.kill();
  expect(await downAfterMs(cluster, worker.name, forMs)).toBe(Infinity);
  return worker;
}

test.each([
  [3, 300, 1_650],
  [2, 1_900, 3_150],
])(
  "one of %i hosts that disappears after its daemon is down as soon as after a crash",
  async (hosts, leastMs, mostMs) => {
    for (const afterMs of [50, 1_200, 5_000, 5_300, 5_600, 5_900]) {
      const cluster = await start(hosts);
      const { name } = await stopDaemon(cluster, afterMs);
      cutHost(cluster, name);
      expectBetween(await downAfterMs(cluster, name), leastMs, mostMs);
    }
  },
);

test("a raised silence limit also applies to a host that disappears after its daemon", async () => {
  const cluster = await start();
  const { spec, version } = cluster.view.cluster()!;
  const raised = { ...spec, Dispatcher: { SilenceLimit: 10e9 } };
  await cluster.change({ kind: "update-cluster", expectedVersion: version, spec: raised });
  await stopDaemon(cluster, 2_000);
  cutHost(cluster, "w3");
  expectBetween(await downAfterMs(cluster, "w3"), 8_900, 10_150);
});

test.each([
  ["all witnesses reach its host", []],
  ["a witness has lost its way to the host", ["w2"]],
])("a restart of the daemon moves no task while %s", async (_while, cutOff) => {
  const cluster = await start();
  await createWeb(cluster, 6, []);
  const placement = () => cluster.view.tasks().map(({ id, desired }) => [id, desired]);
  const before = placement();
  for (const witness of cutOff) cluster.network.link(witness, "w3").state = "cut";
  (await stopDaemon(cluster, 28_000)).start();
  await cluster.clock.advance(2_000);
  expect(stateOf(cluster, "w3")).toBe("ready");
  expect(placement()).toEqual(before);
});

test("a stopped daemon behind a firewall that drops probes has the whole session limit", async () => {
  const cluster = await start(2);
  cluster.workers[0]!.probeLoss = "results";
  cluster.elect(0);
  await cluster.clock.advance(5_000);
  cluster.workers[0]!.probeLoss = "none";
  await stopDaemon(cluster, 50);
  cutHost(cluster, "w2");
  expectBetween(await downAfterMs(cluster, "w2"), 29_000, 31_000);
});

test("a daemon that restarts does not delay the loss of another host", async () => {
  const cluster = await start();
  await stopDaemon(cluster, 2_000);
  cutHost(cluster, "w2");
  expectBetween(await downAfterMs(cluster, "w2"), 2_500, 3_150);
});
