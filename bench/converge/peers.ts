/**
 * The same service in Skep, Docker Swarm and Nomad, in turns on one host of a laboratory. The peers
 * must not run on this machine's own engine, whose network they would change.
 */
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Laboratory } from "../../deploy/lab/laboratory.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { EngineCalls } from "../engine-calls.js";
import { HostContainers } from "../host-containers.js";
import { NomadCluster } from "../nomad/nomad-cluster.js";
import { AHEAD, type PeerCluster } from "../peer-cluster.js";
import { type Figure, median, type Progress } from "../report.js";
import { RunContainers } from "../run-containers.js";
import { SwarmMode } from "../update/swarm-mode.js";

/** One more round comes first, to warm up. */
const ROUNDS = 3;
const LIMIT_MS = 120_000;

type Orchestrator = Pick<PeerCluster, "create" | "name" | "remove">;

export async function compareWithPeers(
  specOf: (run: string) => ServiceSpec,
  progress: Progress,
): Promise<Figure> {
  const dir = join(tmpdir(), `skep-converge-${process.pid}`);
  await using lab = await Laboratory.up({ dir, hosts: 1, managers: 1, log: progress });
  await using swarm = await SwarmMode.form(lab.hosts);
  await using nomad = await NomadCluster.form(lab, progress);
  const api = new EngineCalls(lab.host("host1").skepSocket);
  const skep: Orchestrator = {
    name: "Skep",
    create: (spec) => api.call("POST", "/services/create", spec),
    remove: (service) => api.call("DELETE", `/services/${service}`),
  };
  const peers = nomad === undefined ? [swarm] : [swarm, nomad];
  const all = [skep, ...peers];
  const results: { readonly of: Orchestrator; readonly tookS: number }[] = [];
  try {
    for (let round = 0; round <= ROUNDS; round++) {
      // Alternates the order, because each run leaves load for the next one.
      for (const of of round % 2 === 1 ? all : all.toReversed()) {
        const run = `run-${round}-${all.indexOf(of)}`;
        const tookS = await timeStart(lab, of, run, specOf(run));
        progress(
          `${round === 0 ? "to warm up" : `round ${round}`}: ${of.name} ${tookS.toFixed(2)} s`,
        );
        if (round > 0) results.push({ of, tookS });
      }
    }
  } finally {
    api.close();
  }
  const medianOf = (one: Orchestrator): number =>
    median(results.filter(({ of }) => of === one).map(({ tookS }) => tookS));
  return {
    name: "create30_lab_s",
    value: medianOf(skep),
    unit: "s",
    peers: peers.map((peer) => ({ name: peer.name, value: medianOf(peer), target: AHEAD })),
    note: "on a host of a laboratory",
  };
}

/** @returns seconds from the request to the start of the last container */
async function timeStart(
  lab: Laboratory,
  orchestrator: Orchestrator,
  run: string,
  spec: ServiceSpec,
): Promise<number> {
  const containers = await HostContainers.watch(lab.hosts, run);
  const engine = new EngineCalls(lab.host("host1").dockerSocket);
  try {
    const beganAtMs = systemClock.wallMs();
    await orchestrator.create(spec);
    const allRun = (): boolean => containers.running.length === spec.Mode?.Replicated?.Replicas;
    await containers.waitUntil(allRun, AbortSignal.timeout(LIMIT_MS));
    const lastAtMs = Math.max(...containers.running.map(({ startedAtMs }) => startedAtMs));
    await orchestrator.remove(run);
    await new RunContainers(engine).untilNone();
    return (lastAtMs - beganAtMs) / 1000;
  } finally {
    containers.close();
    engine.close();
  }
}
