/**
 * Simulates one cluster from a seed: two minutes of faults, a quiet period, and the final checks.
 */
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import { revisionHash } from "../../../shared/model/revision.js";
import { Checks } from "./checks.js";
import { type Fault, injectFaults } from "./faults.js";
import { SimCluster } from "./sim-cluster.js";

/** Enough for all tasks to run. */
const START_MS = 5_000;
const FAULTS_FOR_MS = 120_000;
const FAULT_EVERY_MS = 4_000;
/**
 * Longer than any timeout that a fault may have started, such as the minute for a flapping node.
 */
const QUIET_MS = 180_000;

export interface Simulation {
  readonly seed: string;
  readonly faults: readonly Fault[];
  readonly managers: number;
  readonly workers: number;
  readonly ownWorkers: number;
  readonly hasWitnesses: boolean;
  /** Named volumes of every task. */
  readonly volumes: readonly string[];
}

export interface SimulationReport {
  /** Empty if all invariants held. */
  readonly violations: readonly string[];
  /** Faults, node state changes and violations, in order. */
  readonly log: string;
}

export async function runSimulation(simulation: Simulation): Promise<SimulationReport> {
  const replicas = 3 * simulation.workers;
  const cluster = await SimCluster.start(simulation);
  await createWeb(cluster, replicas, simulation.volumes);
  const checks = new Checks(cluster);
  const options = { forMs: FAULTS_FOR_MS, everyMs: FAULT_EVERY_MS };
  const happened = await injectFaults(cluster, simulation.faults, options);
  await cluster.clock.advance(QUIET_MS);
  checks.end();
  const { violations, journal } = checks;
  const lines = [...happened, ...journal, ...violations.map((line) => `${line}  <<<`)];
  const log = lines.sort((a, b) => Number.parseFloat(a) - Number.parseFloat(b)).join("\n");
  return { violations, log };
}

/** The simulation's only service. */
export async function createWeb(
  cluster: SimCluster,
  replicas: number,
  volumes: readonly string[],
): Promise<void> {
  const Mounts = volumes.map((Source) => ({ Type: "volume" as const, Source, Target: "/data" }));
  const serviceId = "web" as ServiceId;
  const { TaskTemplate: template, ...frame } = completeServiceSpec({
    Name: "web",
    Mode: { Replicated: { Replicas: replicas } },
    TaskTemplate: { ContainerSpec: { Image: "busybox", Mounts } },
  });
  const times = { createdAtMs: 0, updatedAtMs: 0 };
  await cluster.change({
    kind: "create-service",
    service: { id: serviceId, version: 0, ...times, frame, revision: 1 },
    revision: { serviceId, number: 1, createdAtMs: 0, template, hash: revisionHash(template) },
  });
  await cluster.clock.advance(START_MS);
}
