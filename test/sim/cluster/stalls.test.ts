/**
 * Daemons that are suspended or killed, and managers without a quorum, with real Raft and the default
 * limits. The subject `recovery` of the later tiers does the same to real processes.
 */
import { expect, test } from "vitest";

import type { NodeId } from "../../../shared/model/ids.js";
import { RaftConsensus, type RaftSettings } from "../agreement/raft-consensus.js";
import { GOOD_LINK } from "../raft/network.js";
import { cutHost } from "./faults.js";
import type { ProcessClock } from "./process-clock.js";
import { createWeb } from "./run-simulation.js";
import { SimCluster } from "./sim-cluster.js";

const RAFT: RaftSettings = {
  compaction: { snapshotInterval: 10_000, logEntriesForSlowFollowers: 500 },
  sizes: { segmentBytes: 64_000, growBytes: 4_096 },
  linkQuality: GOOD_LINK,
};

/** Long enough for an election, and shorter than the silence limit. */
const STALL_MS = 2_000;
const BETWEEN_STALLS_MS = 1_500;
const STALLS = 4;
/** Longer than the silence limit, and shorter than the session limit. */
const DOWNTIME_MS = 6_000;
/** Longer than the session limit, so that a wrong verdict would show. */
const OBSERVATION_MS = 35_000;

/** A cluster's `change` lets only `commitMs` pass, and a commit may take longer than the last one. */
class PatientConsensus extends RaftConsensus {
  override get commitMs(): number {
    return 100;
  }
}

/** Every host runs two tasks. The first hosts are the managers. */
async function start(managers: number, hosts: number) {
  const cluster = await SimCluster.start({
    seed: "stalls",
    managers,
    workers: hosts,
    ownWorkers: managers,
    hasWitnesses: true,
    consensus: (context) => new PatientConsensus(context, RAFT),
  });
  await createWeb(cluster, 2 * hosts, []);
  expect(counts(cluster)).toEqual(cluster.workers.map(() => 2));
  /** Every state other than `ready` that a node has had, such as `w2 down`. */
  const states = new Set<string>();
  cluster.store.watch(() => {
    for (const { id, status } of cluster.view.nodes()) {
      if (status.state !== "ready") states.add(`${id} ${status.state}`);
    }
  });
  return { cluster, states, before: running(cluster) };
}

/** The running containers of each host, according to its engine. */
function running({ workers, failures }: SimCluster) {
  expect(failures).toEqual([]);
  return workers.map(({ engine }) =>
    engine.present().filter((taskId) => engine.actualState(taskId).kind === "running"),
  );
}

function counts(cluster: SimCluster): number[] {
  return running(cluster).map(({ length }) => length);
}

/** The simulation runs the manager and the agent of one daemon as two processes. */
function daemonOn({ managers, workers }: SimCluster, host: string): ProcessClock[] {
  const manager = managers.find((one) => one.host === host);
  const agent = workers.find(({ name }) => name === host);
  return [manager?.process, agent?.process].filter((process) => process !== undefined);
}

async function suspend(cluster: SimCluster, host: string, forMs: number): Promise<void> {
  for (const process of daemonOn(cluster, host)) process.stop();
  await cluster.clock.advance(forMs);
  for (const process of daemonOn(cluster, host)) process.resume();
  await cluster.clock.advance(BETWEEN_STALLS_MS);
}

function downOf(states: ReadonlySet<string>): string[] {
  return [...states].filter((state) => state.endsWith(" down")).sort();
}

test("a manager that is suspended repeatedly on a busy machine marks no node as down", async () => {
  const { cluster, states, before } = await start(1, 2);
  cluster.setTimerDelay(100);
  for (let stall = 0; stall < STALLS; stall++) await suspend(cluster, "m1", STALL_MS);
  await cluster.clock.advance(OBSERVATION_MS);
  expect(running(cluster)).toEqual(before);
  expect(downOf(states)).toEqual([]);
});

test("a worker that is suspended for two seconds stays ready, but not for four", async () => {
  const { cluster, states, before } = await start(1, 2);
  for (let stall = 0; stall < STALLS; stall++) await suspend(cluster, "w2", STALL_MS);
  expect(running(cluster)).toEqual(before);
  expect([...states]).toEqual([]);
  await suspend(cluster, "w2", 2 * STALL_MS);
  expect([...states]).toEqual(["w2 down"]);
});

test("a leader that is suspended for two seconds is replaced, and no task is", async () => {
  const { cluster, states, before } = await start(3, 3);
  for (let stall = 0; stall < STALLS; stall++) {
    const { host } = cluster.leader!;
    await suspend(cluster, host, STALL_MS);
    expect(cluster.leader!.host).not.toBe(host);
  }
  await cluster.clock.advance(OBSERVATION_MS);
  expect(running(cluster)).toEqual(before);
  expect(downOf(states)).toEqual([]);
});

test("a manager that was down keeps all running tasks, and replaces those that died meanwhile", async () => {
  const { cluster, states, before } = await start(1, 2);
  cluster.killManager(0);
  cluster.workers[0]!.kill();
  for (const [i, { engine }] of cluster.workers.entries()) engine.end(before[i]![0]!, 137);
  await cluster.clock.advance(DOWNTIME_MS);
  const left = before.map((tasks) => tasks.slice(1));
  expect(running(cluster)).toEqual(left);

  cluster.managers[0]!.start();
  cluster.workers[0]!.start();
  await cluster.clock.advance(OBSERVATION_MS);
  expect(running(cluster).flat()).toEqual(expect.arrayContaining(left.flat()));
  expect(counts(cluster)).toEqual([2, 2]);
  expect([...states]).toEqual([]);
});

test.each([
  ["at once", 500, []],
  ["later", DOWNTIME_MS, ["w2 disconnected"]],
])("a worker's daemon that is killed and started %s keeps every task", async (_when, ms, seen) => {
  const { cluster, states, before } = await start(1, 2);
  cluster.workers[1]!.kill();
  await cluster.clock.advance(ms);
  cluster.workers[1]!.start();
  await cluster.clock.advance(1_000);
  expect(cluster.view.node("w2" as NodeId)!.status.state).toBe("ready");
  await cluster.clock.advance(OBSERVATION_MS);
  expect(running(cluster)).toEqual(before);
  expect([...states]).toEqual(seen);
});

test("five managers work without two; without three they keep all tasks; then they recover", async () => {
  const { cluster, states } = await start(5, 5);
  const repairs = [cutHost(cluster, "m5"), cutHost(cluster, "m4")];
  await cluster.clock.advance(10_000);
  expect(downOf(states)).toEqual(["m4 down", "m5 down"]);
  expect(running(cluster).slice(0, 3).flat()).toHaveLength(10);

  const kept = running(cluster);
  repairs.push(cutHost(cluster, "m3"));
  // The leader checks its quorum once in each election timeout of half a second.
  await cluster.clock.advance(1_100);
  expect(cluster.leader).toBeUndefined();
  await cluster.clock.advance(OBSERVATION_MS);
  expect(cluster.leader).toBeUndefined();
  expect(running(cluster)).toEqual(kept);

  for (const repair of repairs) repair();
  await cluster.clock.advance(10_000);
  expect(cluster.view.nodes().map(({ status }) => status.state)).toEqual(kept.map(() => "ready"));
  expect(running(cluster)).toEqual([...kept.slice(0, 3), [], []]);
});
