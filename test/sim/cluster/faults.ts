/**
 * Faults of a simulated cluster: each starts, lasts for a while and is repaired. Timing and targets
 * are derived from the seed.
 */
import type { Random } from "../../../shared/ports/random.js";
import type { SimulatedEngine } from "../simulated-engine.js";
import type { Link } from "./network.js";
import type { SimCluster } from "./sim-cluster.js";
import type { SimWorker } from "./sim-worker.js";

/** Repairs a fault. */
type Repair = () => void;

export interface Fault {
  readonly name: string;
  readonly lastsMs: readonly [least: number, most: number];
  readonly begin: (cluster: SimCluster, random: Random) => Repair;
}

const RESET = fault("connections reset", [1, 2], (cluster, random) => {
  const worker = pick(cluster.workers, random);
  for (const { host } of cluster.managers) cluster.network.reset(worker.name, host);
  return () => undefined;
});

export const LOSE_HOST: readonly Fault[] = [
  RESET,
  fault("cut", [200, 20_000], (cluster, random) => {
    const worker = pick(cluster.workers, random);
    return cluster.hasWitnesses
      ? cutHost(cluster, worker.name)
      : cutLinks(cluster, [worker], "both");
  }),
  fault("cut upwards", [200, 10_000], (cluster, random) =>
    cutLinks(cluster, [pick(cluster.workers, random)], "up"),
  ),
  fault("cut downwards", [200, 10_000], (cluster, random) =>
    cutLinks(cluster, [pick(cluster.workers, random)], "down"),
  ),
  fault("agent stopped", [200, 6_000], (cluster, random) => {
    const { process } = pick(cluster.workers, random);
    process?.stop();
    return () => process?.resume();
  }),
  fault("agent killed", [50, 45_000], (cluster, random) => {
    const worker = pick(cluster.workers, random);
    worker.kill();
    return () => worker.start();
  }),
];

/** Faults of the witnesses, and of the paths between them and the node that they probe. */
export const MISLEAD_WITNESSES: readonly Fault[] = [
  fault("cut from one host, one way", [500, 40_000], ({ network, workers }, random) => {
    const from = pick(workers, random);
    const to = pick(
      workers.filter((other) => other !== from),
      random,
    );
    return cut([network.link(from.name, to.name)]);
  }),
  ...(["packets", "results"] as const).map((loss) =>
    fault(`${loss} of probes are lost`, [2_000, 30_000], (cluster, random) => {
      const worker = pick(cluster.workers, random);
      worker.probeLoss = loss;
      return () => void (worker.probeLoss = "none");
    }),
  ),
];

export const HARMLESS: readonly Fault[] = [
  fault("leader stopped", [100, 6_000], (cluster) => {
    const process = cluster.leader?.process;
    process?.stop();
    return () => process?.resume();
  }),
  fault("all late", [2_000, 20_000], (cluster, random) => {
    const lagMs = 50 + random.below(250);
    cluster.setTimerDelay(lagMs);
    return () => cluster.setTimerDelay(0);
  }),
  fault("slow network", [2_000, 20_000], (cluster, random) => {
    const slownessMs = 20 + random.below(100);
    setSlowness(cluster, slownessMs);
    return () => setSlowness(cluster, 2);
  }),
  fault("leader's disk is slow", [500, 12_000], (cluster, random) => {
    cluster.commitMs = 200 + random.below(8_000);
    return () => {
      cluster.commitMs = 2;
    };
  }),
  fault("an agent's disk is slow", [500, 12_000], (cluster, random) => {
    const { disk } = pick(cluster.workers, random);
    disk.writeMs = 200 + random.below(8_000);
    return () => {
      disk.writeMs = 2;
    };
  }),
  fault("leader killed", [100, 3_000], (cluster) => {
    const index = cluster.managers.findIndex((manager) => manager === cluster.leader);
    if (index < 0) return () => undefined;
    cluster.killManager(index);
    return () => {
      cluster.managers[index]?.start();
      if (cluster.leader === undefined) cluster.elect(index);
    };
  }),
  fault("another leads", [1, 2], (cluster, random) => {
    const awake = cluster.managers.flatMap(({ process }, i) =>
      process?.state === "awake" ? [i] : [],
    );
    if (awake.length > 0) cluster.elect(pick(awake, random));
    return () => undefined;
  }),
  fault("containers die", [1, 2], (cluster, random) => {
    const { engine } = pick(cluster.workers, random);
    for (const taskId of engine.present()) engine.end(taskId, 1);
    return () => undefined;
  }),
];

/** Time from the loss of a leader until the next election. */
const ELECTION_MS = 1_000;
/** Time until all agents have reconnected after an isolation. */
const BACK_MS = 1_500;

function engineRestarts(containers: "run on" | "die with it"): Fault {
  return fault(
    `an engine restarts, its containers ${containers}`,
    [100, 9_000],
    (cluster, random) => {
      const { engine } = pick(cluster.workers, random);
      engine.disconnect();
      if (containers === "die with it") killAll(engine);
      return () => engine.reconnect();
    },
  );
}

function killAll(engine: SimulatedEngine): void {
  for (const taskId of engine.present()) engine.end(taskId, 137);
}

/** Engines that restart in time, and one that hangs for a while. */
export const ENGINE_RESTARTS: readonly Fault[] = [
  engineRestarts("run on"),
  engineRestarts("die with it"),
  fault("an engine hangs", [100, 8_000], (cluster, random) => {
    const { engine } = pick(cluster.workers, random);
    engine.hang();
    return () => engine.reconnect();
  }),
];

export const LOSE_ENGINE: readonly Fault[] = [
  ...ENGINE_RESTARTS,
  fault("an engine is away", [5_000, 40_000], (cluster, random) => {
    const { engine } = pick(cluster.workers, random);
    engine.disconnect();
    return () => engine.reconnect();
  }),
  fault("an engine dies with its containers", [5_000, 40_000], (cluster, random) => {
    const { engine } = pick(cluster.workers, random);
    engine.disconnect();
    killAll(engine);
    return () => engine.reconnect();
  }),
  fault("an engine hangs for long", [5_000, 40_000], (cluster, random) => {
    const { engine } = pick(cluster.workers, random);
    engine.hang();
    return () => engine.reconnect();
  }),
];

/** The leader's host is isolated, and the other managers have elected a new leader. */
export const LEADER_LOST: Fault = fault("leader cut off", [2_000, 15_000], (cluster, random) => {
  const lost = cluster.leader?.host;
  const others = cluster.workers.filter(({ name }) => name !== lost);
  const own = cluster.workers.filter(({ name }) => name === lost);
  const reverts = [cutLinks(cluster, own, "both"), cutLinks(cluster, others, "both", lost)];
  electInstead(cluster, random);
  return () => {
    for (const revert of reverts) revert();
  };
});

/**
 * The leader's process hangs while its host accepts connections, and another manager was elected.
 */
export const LEADER_HANGS: Fault = fault("leader hangs", [1_500, 15_000], (cluster, random) => {
  const process = cluster.leader?.process;
  process?.stop();
  electInstead(cluster, random);
  return () => process?.resume();
});

function electInstead(cluster: SimCluster, random: Random): void {
  const lost = cluster.leader?.host;
  const candidates = cluster.managers.flatMap(({ host, process }, i) =>
    host === lost || process === undefined ? [] : [i],
  );
  if (candidates.length === 0) return;
  const next = pick(candidates, random);
  cluster.clock.after(ELECTION_MS, () => {
    const stillThere = cluster.managers[next]?.process?.state === "awake";
    if (stillThere && cluster.leader?.host === lost) cluster.elect(next);
  });
}

/** The leader is disconnected from the network: all nodes are silent, but none is lost. */
export const ISOLATED: Fault = fault("leader isolated", [500, 6_500], (cluster) => {
  const others = cluster.workers.filter(({ name }) => name !== cluster.leader?.host);
  const revert = cutLinks(cluster, others, "both");
  cluster.isolatedSinceMs = cluster.nowMs;
  return () => {
    revert();
    cluster.clock.after(BACK_MS, () => {
      cluster.isolatedSinceMs = undefined;
    });
  };
});

/**
 * Injects random faults for `forMs` and repairs each after its duration, all of them at the end.
 */
export async function injectFaults(
  cluster: SimCluster,
  faults: readonly Fault[],
  options: { readonly forMs: number; readonly everyMs: number },
): Promise<readonly string[]> {
  const random = cluster.random.fork("faults");
  const happened: string[] = [];
  const open = new Set<Repair>();
  const endMs = cluster.nowMs + options.forMs;
  while (cluster.nowMs < endMs) {
    await cluster.clock.advance(1 + random.below(2 * options.everyMs));
    const { name, lastsMs, begin } = pick(faults, random);
    const lastsForMs = lastsMs[0] + random.below(lastsMs[1] - lastsMs[0]);
    happened.push(`${(cluster.nowMs / 1_000).toFixed(2)}s ${name} for ${lastsForMs} ms`);
    const revert = begin(cluster, random);
    const revertOnce = (): void => {
      if (open.delete(revertOnce)) revert();
    };
    open.add(revertOnce);
    cluster.clock.after(lastsForMs, revertOnce);
  }
  for (const revert of open) revert();
  return happened;
}

export function fault(name: string, lastsMs: Fault["lastsMs"], begin: Fault["begin"]): Fault {
  return { name, lastsMs, begin };
}

/** From all others, in both directions. */
export function cutHost({ managers, network, workers }: SimCluster, host: string): Repair {
  const hosts = [...managers.map((one) => one.host), ...workers.map(({ name }) => name)];
  const others = hosts.filter((other) => other !== host);
  return cut(others.flatMap((other) => [network.link(host, other), network.link(other, host)]));
}

function cutLinks(
  cluster: SimCluster,
  workers: readonly SimWorker[],
  which: "up" | "down" | "both",
  manager?: string,
): Repair {
  const { network } = cluster;
  const managers = cluster.managers.filter(({ host }) => manager === undefined || host === manager);
  const links = workers.flatMap(({ name }) =>
    managers
      .filter(({ host }) => host !== name)
      .flatMap(({ host }) => [
        ...(which === "down" ? [] : [network.link(name, host)]),
        ...(which === "up" ? [] : [network.link(host, name)]),
      ]),
  );
  return cut(links);
}

export function cut(links: readonly Link[]): Repair {
  const open = links.filter(({ state }) => state === "open");
  for (const link of open) link.state = "cut";
  return () => {
    for (const link of open) link.state = "open";
  };
}

function setSlowness(cluster: SimCluster, slownessMs: number): void {
  const { network, workers, managers } = cluster;
  cluster.slownessMs = slownessMs;
  for (const { name } of workers) {
    for (const { host } of managers) {
      network.link(name, host).slownessMs = slownessMs;
      network.link(host, name).slownessMs = slownessMs;
    }
  }
}

function pick<T>(items: readonly T[], random: Random): T {
  return items[random.below(items.length)] as T;
}
