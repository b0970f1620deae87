/**
 * The prediction of `skep drill` against what the real loops and agents do when the hosts are cut off,
 * in random clusters. The outcome is read from the engines.
 */
import { expect, test } from "vitest";

import {
  planServiceCreate,
  splitSpec,
} from "../../../manager/api/services/core/service-changes.js";
import { predictLosses } from "../../../manager/features/drill/core/predict-loss.js";
import { taskName } from "../../../manager/orchestration/explain/core/task-name.js";
import type { Change } from "../../../manager/store/core/change.js";
import { FEATURES } from "../../../node/features.js";
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import type { JudgedLoss, Loss } from "../../../shared/docker-api/drill.js";
import { MIN_AVAILABLE_LABEL, minAvailable } from "../../../shared/model/availability.js";
import { newId, type ServiceId } from "../../../shared/model/ids.js";
import { isJob, serviceName } from "../../../shared/model/service.js";
import { shouldRun } from "../../../shared/model/task-state.js";
import { worstOf } from "../../../shared/model/verdict.js";
import { VOLUMES_STAY_LABEL } from "../../../shared/model/volumes/local-volumes.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import { byTier } from "../../setup/tier.js";
import { RaftConsensus } from "../agreement/raft-consensus.js";
import { cutHost } from "../cluster/faults.js";
import { newNode, SimCluster } from "../cluster/sim-cluster.js";
import { pick } from "../pick.js";
import { GOOD_LINK } from "../raft/network.js";
import { networkRequests, withNetworks } from "./networks.js";
import { planOf } from "./plan.js";
import { newSpec } from "./specs.js";

const SEEDS = byTier({ gate: 16, release: 300 });
/** A leader that loses a whole zone may suspect itself, and then waits for the session limit. */
const SETTLED_MS = { node: 6_000, zone: 40_000 };
const RAFT = {
  compaction: { snapshotInterval: 10_000, logEntriesForSlowFollowers: 500 },
  sizes: { segmentBytes: 64_000, growBytes: 4_096 },
  linkQuality: GOOD_LINK,
};

const VERDICTS = ["survives", "returns", "stays-down", "unchecked"];
const seen = new Set<string>();

test.each(Array.from({ length: SEEDS }, (_, seed) => seed))(
  "the prediction comes true (seed %i)",
  async (seed) => {
    const random = seededRandom(`drill ${seed}`);
    const cluster = await randomCluster(seed, random);
    const before = running(cluster, []);
    const hash = cluster.store.stateHash();
    const losses = predict(cluster, seed % 4 === 3 ? "zone" : undefined);
    const loss = losses.find(({ Nodes }) => Nodes.length > 1) ?? pick(random, losses);
    expect(cluster.store.stateHash()).toBe(hash);
    const isLeaderLost = loss.Nodes.includes(cluster.leader?.host ?? "");

    let verdicts = 0;
    cluster.store.watch(({ events }) => {
      if (events.some((one) => one.type === "node" && one.after?.status.state === "down"))
        verdicts++;
    });
    for (const host of loss.Nodes) cutHost(cluster, host);
    for (const manager of cluster.managers) if (loss.Nodes.includes(manager.host)) manager.kill();
    await cluster.clock.advance(SETTLED_MS[loss.Nodes.length > 1 ? "zone" : "node"]);

    const hasQuorum = loss.Managers.Left >= loss.Managers.Needed;
    expect(verdicts > 0, "the managers have acted").toBe(hasQuorum);
    const expected = new Map(before);
    for (const { From, Name, To } of loss.Tasks) {
      expect(before.get(Name), Name).toBe(From);
      if (To === undefined) expected.delete(Name);
      else expected.set(Name, To);
    }
    // A job goes on with its next slot in place of one that is not restarted.
    const after = [...running(cluster, loss.Nodes)].filter(([name]) => before.has(name));
    // The places differ if the nodes of a zone are found to be down one after the other.
    if (verdicts > 1) expect(new Set(new Map(after).keys())).toEqual(new Set(expected.keys()));
    else expect(new Map(after)).toEqual(expected);
    expect(reasons(cluster, loss)).toEqual(
      Object.fromEntries(
        loss.Waiting.flatMap(({ Names, Reason }) => Names.map((n) => [n, Reason])),
      ),
    );
    checkVerdicts(cluster, loss, before);
    expect(cluster.failures).toEqual([]);
    for (const { Outcome } of loss.Tasks) seen.add(Outcome);
    if (loss.Nodes.length > 1 && hasQuorum) seen.add("zone");
    if (!hasQuorum) seen.add("no quorum");
    else if (isLeaderLost) seen.add("leader");
  },
);

test("these seeds have every outcome", () => {
  expect(seen).toEqual(
    new Set([
      "moves",
      "waits",
      "stays",
      "stops",
      "ends",
      "zone",
      "no quorum",
      "leader",
      ...VERDICTS,
    ]),
  );
});

/** Compares each verdict with the tasks that have run throughout, and with those that run in the end. */
function checkVerdicts(cluster: SimCluster, loss: JudgedLoss, before: Map<string, string>): void {
  const kept = [...before].filter(([, host]) => !loss.Nodes.includes(host));
  const after = [...running(cluster, loss.Nodes)];
  for (const { frame } of cluster.view.services().filter((one) => !isJob(one.frame))) {
    const name = serviceName(frame);
    const count = (tasks: typeof kept) => tasks.filter(([n]) => n.startsWith(`${name}.`)).length;
    const needed = Math.max(1, minAvailable(frame));
    if (count([...before]) < needed) continue;
    const { Verdict } = worstOf(loss.Findings.filter(({ Subject }) => Subject === name));
    if (count(kept) >= needed) expect(["survives", "unchecked"], name).toContain(Verdict);
    else expect(Verdict, name).toBe(count(after) < needed ? "stays-down" : "returns");
    seen.add(Verdict);
  }
}

function predict(
  { managers, nowMs, view, clock, workers }: SimCluster,
  label?: string,
): JudgedLoss[] {
  const members = managers.map(({ host }) => {
    const names = { memberId: host, nodeId: host, hostname: host, address: host };
    return { ...names, role: "follower", reachability: "reachable" } as const;
  });
  const time = { nowMs, atMs: clock.wallMs() };
  const images = new Map([["plain", { Having: workers.map(({ name }) => name), Lacking: [] }]]);
  return [
    ...predictLosses(view, {
      nodes: [],
      images,
      starts: new Map(),
      label,
      members,
      time,
      features: FEATURES,
    }),
  ].flatMap((one) => one ?? []);
}

/** The host of each task that an engine runs, by the name of the task. */
function running({ view, workers }: SimCluster, except: readonly string[]): Map<string, string> {
  const intact = workers.filter(({ name }) => !except.includes(name));
  return new Map(
    intact.flatMap(({ engine, name }) =>
      engine
        .present()
        .filter((id) => engine.actualState(id).kind === "running")
        .map((id) => [taskName(view, view.task(id)!), name] as const),
    ),
  );
}

/** Why the scheduler has left the replacements waiting. */
function reasons({ view }: SimCluster, { Tasks }: Loss): Record<string, string | undefined> {
  const waiting = [...view.tasksInState("new"), ...view.tasksInState("pending")]
    .filter(({ desired }) => shouldRun(desired))
    .map((task) => [taskName(view, task), task.status.error] as const);
  return Object.fromEntries(waiting.filter(([name]) => Tasks.some(({ Name }) => Name === name)));
}

async function randomCluster(seed: number, random: Random): Promise<SimCluster> {
  const hosts = [...planOf(seed).hosts, ...planOf(seed + 1).hosts].slice(0, 3 + random.below(5));
  const managers = seed % 5 === 0 ? 1 : 3;
  const cluster = await SimCluster.start({
    seed: `drill ${seed}`,
    managers,
    workers: hosts.length,
    ownWorkers: managers,
    hasWitnesses: true,
    // The order of the nodes' ids is then not that of their joining.
    joins: (at) => (at === 3 ? "later" : "at once"),
    consensus: (context) => new RaftConsensus(context, RAFT),
  });
  const change = async (plan: (atMs: number) => readonly Change[]): Promise<void> => {
    const done = cluster.consensus.update((tx) => plan(tx.atMs).forEach((one) => tx.apply(one)));
    await Promise.all([done, cluster.clock.advance(200)]);
  };
  for (const [at, worker] of cluster.workers.entries()) {
    const { engine, name, nodeId } = worker;
    if (!worker.hasJoined) await change(() => [newNode(nodeId)]).then(() => worker.join());
    const { generics, memoryBytes, nanoCpus, zone } = hosts[at]!;
    engine.disconnect();
    engine.description = {
      ...engine.description,
      Hostname: name,
      Engine: { Plugins: [{ Type: "Network", Name: "overlay" }] },
      Resources: { NanoCPUs: nanoCpus, MemoryBytes: memoryBytes, GenericResources: [...generics] },
    };
    engine.reconnect();
    const spec = { ...cluster.view.node(nodeId)!.spec, Labels: { zone } };
    await change(() => [{ kind: "update-node", nodeId, spec }]);
  }
  for (const request of networkRequests(seed))
    await change((atMs) => request(cluster.view, random, atMs));
  for (let count = 3 + random.below(6); count > 0; count--)
    await change((atMs) => [randomService(cluster, `s${count}`, random, atMs)]);
  await cluster.clock.advance(3_000);
  return cluster;
}

/** Its tasks run until they are stopped. Some services have a volume. */
function randomService({ view }: SimCluster, name: string, random: Random, atMs: number): Change {
  const drawn = withNetworks(newSpec(name, random), view, random);
  const Mounts =
    random.below(4) === 0
      ? [{ Type: "volume" as const, Source: `${name}-{{.Task.Slot}}`, Target: "/data" }]
      : [];
  const hasMinimum = /[246]/.test(name) && (drawn.Mode?.Replicated?.Replicas ?? 0) > 1;
  const spec = completeServiceSpec({
    ...drawn,
    // Two services may have drawn the same port of the ingress network.
    EndpointSpec: {
      Ports: drawn.EndpointSpec?.Ports?.filter(({ PublishMode }) => PublishMode === "host") ?? [],
    },
    Labels: {
      [VOLUMES_STAY_LABEL]: String(random.below(4) > 0),
      ...(hasMinimum && { [MIN_AVAILABLE_LABEL]: "2" }),
    },
    TaskTemplate: { ...drawn.TaskTemplate, ContainerSpec: { Image: "plain", Mounts } },
  });
  return planServiceCreate(view, newId<ServiceId>(random), splitSpec(spec), { atMs });
}
