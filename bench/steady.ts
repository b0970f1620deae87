/**
 * Ten minutes under load without a lost host: two busy loops next to two laboratories, whose leaders
 * are paused for two seconds every half minute. Every two minutes their networks get another fault.
 * No node may be marked down and no task replaced.
 *
 * The faults include packet loss and one-way cuts. The tuned Docker Swarm and Nomad's short
 * heartbeats are not put to this test.
 */
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { Laboratory } from "../deploy/lab/laboratory.js";
import { dropPackets, type PacketLoss } from "../deploy/lab/packet-loss.js";
import { assert } from "../shared/errors/assert.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { startBusyLoops } from "./busy-loops.js";
import { EngineCalls } from "./engine-calls.js";
import { HostContainers } from "./host-containers.js";
import {
  LIMIT_MS,
  REPLICAS_PER_HOST,
  type SeenNode,
  serviceSpec,
  untilAllReady,
} from "./recover/recovering-service.js";
import type { Figure, Progress, Report } from "./report.js";

const RUN = "steady";
const PHASE_MS = 120_000;
const PAUSE_EVERY_MS = 30_000;
const PAUSE_MS = 2_000;
const POLL_EVERY_MS = 250;
const CLUSTERS = [
  { hosts: 3, managers: 1 },
  { hosts: 4, managers: 3 },
] as const;

const PHASES: Readonly<Record<string, (leader: string, worker: string) => PacketLoss | undefined>> =
  {
    intact: () => undefined,
    loss_5: () => ({ percent: 5 }),
    loss_20: () => ({ percent: 20 }),
    cut_to_leader: (leader, worker) => ({ percent: 100, path: [worker, leader] }),
    cut_from_leader: (leader, worker) => ({ percent: 100, path: [leader, worker] }),
  };

export async function benchSteady(progress: Progress): Promise<Report> {
  using _loops = startBusyLoops();
  const figures = await Promise.all(CLUSTERS.map((size) => measure(size, progress)));
  return { bench: "steady", figures: figures.flat() };
}

async function measure(size: (typeof CLUSTERS)[number], progress: Progress): Promise<Figure[]> {
  const dir = join(tmpdir(), `skep-steady-${size.managers}-${process.pid}`);
  await using lab = await Laboratory.up({ dir, ...size, log: progress });
  const containers = await HostContainers.watch(lab.hosts, RUN);
  const api = new EngineCalls(lab.host("host1").skepSocket);
  try {
    const replicas = size.hosts * REPLICAS_PER_HOST;
    await api.call("POST", "/services/create", serviceSpec(RUN, replicas));
    await containers.waitUntil(
      () => containers.running.length === replicas,
      AbortSignal.timeout(LIMIT_MS),
    );
    const figures: Figure[] = [];
    for (const [phase, lossOf] of Object.entries(PHASES)) {
      const name = `managers_${size.managers}_${phase}`;
      const before = new Set(containers.running.map(({ id }) => id));
      const loss = lossOf(leaderOf(await untilAllReady(api)), `host${size.hosts}`);
      const { down, disconnected } = await disturb(lab, api, loss);
      const replaced = containers.running.filter(({ id }) => !before.has(id)).length;
      progress(
        `${name}: ${down} nodes down, ${disconnected} disconnected, ${replaced} tasks replaced`,
      );
      figures.push(
        { name: `${name}_nodes_down`, value: down, unit: "count", target: 0 },
        // A paused leader has no session with its successor, and a lossy link breaks sessions.
        {
          name: `${name}_nodes_disconnected`,
          value: disconnected,
          unit: "count",
          ...(size.managers === 1 && loss === undefined && { target: 0 }),
        },
        { name: `${name}_tasks_replaced`, value: replaced, unit: "count", target: 0 },
      );
    }
    return figures;
  } finally {
    containers.close();
    api.close();
  }
}

/** @returns how many nodes were seen in these states */
async function disturb(
  lab: Laboratory,
  api: EngineCalls,
  loss: PacketLoss | undefined,
): Promise<{ readonly down: number; readonly disconnected: number }> {
  await using _loss = loss && (await dropPackets(lab, loss));
  const down = new Set<string>();
  const disconnected = new Set<string>();
  const beganMs = systemClock.nowMs();
  let hasAnswered = false;
  let pauseAtMs = beganMs + PAUSE_EVERY_MS / 2;
  while (systemClock.nowMs() - beganMs < PHASE_MS) {
    // Fails during an election.
    const nodes = await api.call<SeenNode[]>("GET", "/nodes").catch(() => []);
    hasAnswered ||= nodes.length > 0;
    for (const { Description, Status } of nodes)
      if (Status.State !== "ready")
        (Status.State === "down" ? down : disconnected).add(Description.Hostname);
    if (systemClock.nowMs() >= pauseAtMs) {
      await lab.pause(leaderOf(nodes));
      await sleep(PAUSE_MS);
      lab.resume(leaderOf(nodes));
      pauseAtMs += PAUSE_EVERY_MS;
    }
    await sleep(POLL_EVERY_MS);
  }
  assert(hasAnswered, "the managers list the nodes");
  return { down: down.size, disconnected: disconnected.size };
}

/** The first manager while there is none. */
function leaderOf(nodes: readonly SeenNode[]): string {
  return nodes.find(({ ManagerStatus }) => ManagerStatus?.Leader)?.Description.Hostname ?? "host1";
}
