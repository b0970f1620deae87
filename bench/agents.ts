/**
 * A thousand agents on one manager: time until all have reconnected after the manager was killed,
 * age of their last heartbeat, and the manager's CPU and memory use. Real agents over real
 * connections, on simulated engines.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { heartbeatPeriodMs } from "../manager/dispatcher/liveness/core/heartbeat-period.js";
import { MIB } from "../shared/core/bytes.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { Fleets } from "./agents/fleets.js";
import { bareHandshakesS } from "./agents/handshakes.js";
import { ManagerProcess } from "./agents/manager-process.js";
import { median, type Progress, type Report } from "./report.js";
import { waitUntil } from "./wait-until.js";

const AGENTS = 1_000;
const PROCESSES = 4;
const REPLICAS = 3_000;
const RESTARTS = 3;
/** Downtime of the manager. */
const DOWNTIME_MS = 2_000;
/** Measured without disturbance, for heartbeat ages and CPU use. */
const STEADY_MS = 20_000;
const POLL_EVERY_MS = 50;
const SAMPLE_EVERY_MS = 100;
/** Slower steps fail the benchmark. */
const LIMIT_MS = 120_000;

interface SteadyState {
  readonly agesMs: readonly number[];
  /** The most agents without a session in one sample. */
  readonly lost: number;
  readonly cores: number;
}

export async function benchAgents(progress: Progress): Promise<Report> {
  const folder = mkdtempSync(join(tmpdir(), "skep-agents-"));
  const manager = await ManagerProcess.create(folder);
  const fleets = new Fleets();
  try {
    return await measure(manager, fleets, progress);
  } finally {
    await fleets.end();
    await manager.kill();
    manager.api.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function measure(
  manager: ManagerProcess,
  fleets: Fleets,
  progress: Progress,
): Promise<Report> {
  const bareS = await bareHandshakesS(AGENTS, join(fleets.folder, "handshakes"));
  const joinS = await startCluster(manager, fleets);
  progress(`${AGENTS} agents joined and connected in ${joinS.toFixed(1)} s`);
  await manager.api.call("POST", "/services/create", serviceSpec());
  await waitUntil(
    async () => (await fleets.report()).running === REPLICAS,
    LIMIT_MS,
    POLL_EVERY_MS,
  );
  progress(`${REPLICAS} tasks run`);
  // Each process starts 750 tasks at once, which real hosts would not share, so wait until all
  // agents are connected again.
  await waitUntil(() => allAreReady(manager, fleets), LIMIT_MS, POLL_EVERY_MS);
  const steady = await measureSteadyState(manager, fleets);
  const restarts: {
    readonly tookS: number;
    readonly peakBytes: number;
    readonly steady: SteadyState;
  }[] = [];
  for (let restart = 1; restart <= RESTARTS; restart++) {
    const tookS = await restartOnce(manager, fleets);
    restarts.push({
      tookS,
      steady: await measureSteadyState(manager, fleets),
      peakBytes: manager.peakBytes,
    });
    progress(`restart ${restart}: all connected after ${tookS.toFixed(2)} s`);
  }
  const steadyStates = [steady, ...restarts.map((restart) => restart.steady)];
  const { started, running } = await fleets.report();
  const touched = started - REPLICAS + (REPLICAS - running);
  const lost = Math.max(...steadyStates.map((one) => one.lost));
  const ages = steadyStates.flatMap(({ agesMs }) => agesMs).sort((a, b) => a - b);
  const tookS = restarts.map((restart) => restart.tookS);
  const peakMb = Math.max(...restarts.map(({ peakBytes }) => peakBytes)) / MIB;
  const bare = { name: "bare TLS handshakes", value: bareS };
  const period = {
    name: "heartbeat period",
    value: heartbeatPeriodMs(AGENTS, undefined),
    target: 1.5,
  };
  return {
    bench: "agents",
    figures: [
      { name: "joined_s", value: joinS, unit: "s", note: `${AGENTS} at once` },
      { name: "reconnected_s_median", value: median(tookS), unit: "s", peers: [bare] },
      { name: "reconnected_s_max", value: Math.max(...tookS), unit: "s" },
      { name: "heartbeat_age_ms_p99", value: percentile(ages, 99), unit: "ms", peers: [period] },
      { name: "sessions_lost", value: lost, unit: "count", target: 0 },
      { name: "tasks_touched", value: touched, unit: "count", target: 0 },
      {
        name: "manager_cores",
        value: median(steadyStates.map(({ cores }) => cores)),
        unit: "x",
      },
      { name: "manager_peak_mb", value: peakMb, unit: "MB", target: 1_024 },
    ],
  };
}

/** @returns seconds until all had a session */
async function startCluster(manager: ManagerProcess, fleets: Fleets): Promise<number> {
  await manager.start();
  const init = { ListenAddr: manager.address, AdvertiseAddr: "127.0.0.1" };
  await manager.api.call("POST", "/swarm/init", init);
  const swarm = await manager.api.call<{ JoinTokens: { Worker: string } }>("GET", "/swarm");
  const token = swarm.JoinTokens.Worker;
  const beganMs = systemClock.nowMs();
  await fleets.join({ address: manager.address, token, agents: AGENTS }, PROCESSES);
  await waitUntil(() => allAreReady(manager, fleets), LIMIT_MS, POLL_EVERY_MS);
  return (systemClock.nowMs() - beganMs) / 1000;
}

/** @returns seconds from the start of the new process until all had a session again */
async function restartOnce(manager: ManagerProcess, fleets: Fleets): Promise<number> {
  await manager.kill();
  await systemClock.sleep(DOWNTIME_MS, new AbortController().signal);
  const beganMs = systemClock.nowMs();
  await manager.start();
  await waitUntil(() => allAreReady(manager, fleets), LIMIT_MS, POLL_EVERY_MS);
  return (systemClock.nowMs() - beganMs) / 1000;
}

async function measureSteadyState(manager: ManagerProcess, fleets: Fleets): Promise<SteadyState> {
  const agesMs: number[] = [];
  let lost = 0;
  const beganMs = systemClock.nowMs();
  const beganCpu = manager.cpuSeconds;
  while (systemClock.nowMs() - beganMs < STEADY_MS) {
    const { connected, heartbeatAgesMs } = await fleets.report();
    lost = Math.max(lost, AGENTS - connected);
    agesMs.push(...heartbeatAgesMs);
    await systemClock.sleep(SAMPLE_EVERY_MS, new AbortController().signal);
  }
  const tookS = (systemClock.nowMs() - beganMs) / 1000;
  return { agesMs, lost, cores: (manager.cpuSeconds - beganCpu) / tookS };
}

/** Both the agents and the manager must report all as connected. */
async function allAreReady(manager: ManagerProcess, fleets: Fleets): Promise<boolean> {
  if ((await fleets.report()).connected < AGENTS) return false;
  const nodes = await manager.api.call<{ Status: { State: string } }[]>("GET", "/nodes");
  return nodes.filter(({ Status }) => Status.State === "ready").length > AGENTS;
}

function percentile(ascending: readonly number[], percent: number): number {
  return ascending[Math.floor((ascending.length * percent) / 100)] ?? Number.NaN;
}

function serviceSpec(): object {
  return {
    Name: "many",
    TaskTemplate: {
      ContainerSpec: { Image: "none", Command: ["sleep", "10000"] },
      Placement: { Constraints: ["node.role==worker"] },
    },
    Mode: { Replicated: { Replicas: REPLICAS } },
  };
}
