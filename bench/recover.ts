/**
 * Recovery from a lost host: downtime of its tasks, and of writes if it was the leader. Hosts of a
 * laboratory are disconnected, and the engines' events show when the last replacement runs. Also
 * measures how long surplus tasks run after the host returns, and checks that no other task was
 * replaced. Last, how soon a failover reaches clients with open connections.
 *
 * `recover` has twenty rounds for Skep and `recover-short` five. Each peer is measured once. For
 * the figure of a client with an idle connection, the host is switched off; a virtual IP and a
 * published port gave the same times.
 *
 * To be faster, followers could warm up the leader's code, whose first run delays the next write by
 * 0.1 to 0.2 s.
 */
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Laboratory } from "../deploy/lab/laboratory.js";
import { peerIf } from "./peer-cluster.js";
import { type ClientRound, loseServers } from "./recover/client-loss.js";
import { LeaderLoss, type LeaderRound } from "./recover/leader-loss.js";
import {
  ALL_PEERS,
  losePeerHosts,
  type PeerLoss,
  type RecoveryPeer,
  TUNED_SWARM,
} from "./recover/peer-loss.js";
import { WorkerLoss, type WorkerRound } from "./recover/worker-loss.js";
import { type Figure, median, type Progress, type Report } from "./report.js";

/** With this many hosts, none is lost often enough to count as flapping. */
const HOSTS = 5;
const MANAGERS = 3;
const ROUNDS = 20;
const SHORT_ROUNDS = 5;

interface Losses<Round> {
  readonly rounds: readonly Round[];
  readonly peers: readonly PeerLoss[];
}

export async function benchRecover(progress: Progress): Promise<Report> {
  const losses = await loseHosts(ROUNDS, ALL_PEERS, progress);
  // One more, because a client needs a host that stays.
  const clients = await withLaboratory({ hosts: HOSTS + 1, managers: 1 }, progress, (lab) =>
    loseServers(lab, ROUNDS, progress),
  );
  return { bench: "recover", figures: [...losses, ...clientFigures(clients)] };
}

/** Fewer rounds, no clients, and only Docker Swarm with short heartbeats. */
export async function benchRecoverShort(progress: Progress): Promise<Report> {
  return {
    bench: "recover-short",
    figures: await loseHosts(SHORT_ROUNDS, [TUNED_SWARM], progress),
  };
}

async function loseHosts(
  count: number,
  peers: readonly RecoveryPeer[],
  progress: Progress,
): Promise<Figure[]> {
  const workers = await withLaboratory({ hosts: HOSTS, managers: 1 }, progress, async (lab) => ({
    rounds: await loseWorkers(lab, count, progress),
    peers: await losePeerHosts(lab, peers, 1, progress),
  }));
  const leaders = await withLaboratory(
    { hosts: HOSTS, managers: MANAGERS },
    progress,
    async (lab) => ({
      rounds: await loseLeaders(lab, count, progress),
      peers: await losePeerHosts(lab, peers, MANAGERS, progress),
    }),
  );
  return figuresOf(workers, leaders);
}

async function withLaboratory<T>(
  size: { readonly hosts: number; readonly managers: number },
  progress: Progress,
  act: (lab: Laboratory) => Promise<T>,
): Promise<T> {
  const folder = join(tmpdir(), `skep-recover-${process.pid}`);
  const lab = await Laboratory.up({ dir: folder, ...size, log: progress });
  try {
    return await act(lab);
  } finally {
    await lab.down();
  }
}

async function loseWorkers(
  lab: Laboratory,
  count: number,
  progress: Progress,
): Promise<WorkerRound[]> {
  const rounds: WorkerRound[] = [];
  for (let round = 0; round < count; round++) {
    const victim = `host${2 + (round % (HOSTS - 1))}`;
    const result = await new WorkerLoss(lab, `recover-${round}`, victim).measure();
    rounds.push(result);
    progress(
      `${victim} cut off: its tasks ran elsewhere after ${result.lostS.toFixed(2)} s; ` +
        `back: its surplus was gone after ${result.surplusS.toFixed(2)} s`,
    );
  }
  return rounds;
}

async function loseLeaders(
  lab: Laboratory,
  count: number,
  progress: Progress,
): Promise<LeaderRound[]> {
  const rounds: LeaderRound[] = [];
  for (let round = 0; round < count; round++) {
    const result = await new LeaderLoss(lab, `leader-${round}`).measure();
    rounds.push(result);
    progress(
      `the leader ${result.victim} cut off: a write was taken after ${result.writeS.toFixed(2)} s, ` +
        `its tasks ran elsewhere after ${result.tasksS.toFixed(2)} s`,
    );
  }
  return rounds;
}

function figuresOf(workers: Losses<WorkerRound>, leaders: Losses<LeaderRound>): Figure[] {
  const lost = workers.rounds.map(({ lostS }) => lostS);
  const surplus = workers.rounds.map(({ surplusS }) => surplusS);
  const write = leaders.rounds.map(({ writeS }) => writeS);
  const tasks = leaders.rounds.map(({ tasksS }) => tasksS);
  const workerPeers = workers.peers.flatMap(({ name, tasksS, workerTarget }) =>
    peerIf(name, tasksS, workerTarget),
  );
  return [
    { name: "worker_lost_s_median", value: median(lost), unit: "s", target: 2, peers: workerPeers },
    { name: "worker_lost_s_max", value: Math.max(...lost), unit: "s", target: 3 },
    { name: "surplus_gone_s_median", value: median(surplus), unit: "s" },
    { name: "surplus_gone_s_max", value: Math.max(...surplus), unit: "s", target: 10 },
    {
      name: "leader_lost_write_s_median",
      value: median(write),
      unit: "s",
      target: 0.7,
      peers: leaders.peers.flatMap(({ name, writeS }) => peerIf(name, writeS)),
    },
    { name: "leader_lost_write_s_max", value: Math.max(...write), unit: "s", target: 1.2 },
    {
      name: "leader_lost_tasks_s_median",
      value: median(tasks),
      unit: "s",
      target: 3,
      peers: leaders.peers.map(({ name, tasksS }) => ({ name, value: tasksS })),
    },
    { name: "leader_lost_tasks_s_max", value: Math.max(...tasks), unit: "s" },
  ];
}

function clientFigures(rounds: readonly ClientRound[]): Figure[] {
  const delays = {
    virtual_ip: rounds.map(({ virtualIpS }) => virtualIpS),
    published_port: rounds.map(({ publishedS }) => publishedS),
  };
  return Object.entries(delays).flatMap(([way, values]): Figure[] => [
    { name: `client_${way}_s_median`, value: median(values), unit: "s", target: 1 },
    { name: `client_${way}_s_max`, value: Math.max(...values), unit: "s", target: 1 },
  ]);
}
