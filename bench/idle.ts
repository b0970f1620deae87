/**
 * What a manager and a worker use while nothing happens, with ten tasks each and a published port.
 * Then `skepd` is stopped, and Nomad and Docker Swarm run the same tasks, one after the other.
 *
 * There is one manager. The figures average three minutes for Skep, and one for the peers. The
 * memory is that of `skepd`; its programs, including the DNS server, need 14 MB more. Nomad's
 * published memory is from another run.
 *
 * Netlink could list the listening ports, because reading `/proc/net/tcp` takes an eighth of a
 * worker's time. It could also report new addresses, which are polled.
 */
import { setTimeout as sleep } from "node:timers/promises";

import type { Laboratory } from "../deploy/lab/laboratory.js";
import { memoryMb, type Usage } from "./cost/host-usage.js";
import { MeasuredService } from "./cost/measured-service.js";
import { nomadMemoryMb, processorPercent, startPeerService } from "./idle/usage.js";
import { NomadCluster } from "./nomad/nomad-cluster.js";
import { peerIf } from "./peer-cluster.js";
import type { Figure, Progress, Report } from "./report.js";
import { SwarmMode } from "./update/swarm-mode.js";

const SETTLE_MS = 30_000;
/** A multiple of the periods of the daemon's checks. In a single minute, one burst would dominate. */
const MEASURED_S = 180;
const PEERS_MEASURED_S = 60;
const ROLES = [
  { role: "manager", host: "host1", memoryTarget: 120 },
  { role: "worker", host: "host2", memoryTarget: 105 },
] as const;

interface HostUse {
  readonly percent: Usage;
  readonly daemonMb: number;
  readonly programsMb: number;
}

export async function benchIdle(progress: Progress): Promise<Report> {
  await using service = await MeasuredService.prepare(progress);
  const { lab } = service;
  await service.start("published");
  const skep = await measure(lab, MEASURED_S, (host, percent) => {
    const { programs, skepd } = memoryMb(lab, host);
    return { percent, daemonMb: skepd, programsMb: programs };
  });
  await service.stop();
  for (const { name } of lab.hosts) await lab.stop(name, "skepd");
  const nomad = await measureNomad(lab, progress);
  const swarm = await measureSwarm(lab, progress);
  const figures = skep.flatMap((own, at) => figuresOf(own, nomad?.[at], swarm[at]));
  return { bench: "idle", figures };
}

type Measured<T> = T & (typeof ROLES)[number];

/** @returns a result for each of `ROLES` */
async function measure<T>(
  lab: Laboratory,
  seconds: number,
  resultOf: (host: string, percent: Usage) => T,
): Promise<Measured<T>[]> {
  await sleep(SETTLE_MS);
  const results = ROLES.map(async (role) => ({
    ...role,
    ...resultOf(role.host, await processorPercent(lab, role.host, seconds)),
  }));
  return Promise.all(results);
}

async function measureNomad(lab: Laboratory, progress: Progress): Promise<HostUse[] | undefined> {
  await using nomad = await NomadCluster.form(lab, progress);
  if (nomad === undefined) return undefined;
  progress("measuring Nomad");
  await startPeerService(lab, nomad);
  return await measure(lab, PEERS_MEASURED_S, (host, percent) => {
    const { agent, programs } = nomadMemoryMb(nomad, host);
    return { percent, daemonMb: agent, programsMb: programs };
  });
}

/** Swarm mode is a part of the engine, so it has no figures apart from the engine's. */
async function measureSwarm(lab: Laboratory, progress: Progress): Promise<Usage[]> {
  await using swarm = await SwarmMode.form(lab.hosts);
  progress("measuring Docker Swarm");
  await startPeerService(lab, swarm);
  return await measure(lab, PEERS_MEASURED_S, (_host, percent) => percent);
}

function figuresOf(
  { daemonMb, memoryTarget, percent, programsMb, role }: Measured<HostUse>,
  nomad: HostUse | undefined,
  swarm: Usage | undefined,
): Figure[] {
  const own = ({ programs, skepd }: Usage): number => skepd + programs;
  const all = (usage: Usage): number => own(usage) + usage.engine;
  return [
    {
      name: `${role}_cpu`,
      value: own(percent),
      unit: "%",
      peers: [
        { name: "the engine", value: percent.engine, target: 3 },
        ...peerIf("Nomad", nomad && own(nomad.percent)),
      ],
      note: `skepd alone ${percent.skepd.toFixed(1)} %`,
    },
    {
      name: `${role}_cpu_with_engine`,
      value: all(percent),
      unit: "%",
      peers: [
        ...peerIf("Docker Swarm", swarm && all(swarm)),
        ...peerIf("Nomad", nomad && all(nomad.percent)),
      ],
    },
    {
      name: `${role}_memory`,
      value: daemonMb,
      unit: "MB",
      target: memoryTarget,
      peers: peerIf("Nomad", nomad?.daemonMb),
    },
    {
      name: `${role}_programs_memory`,
      value: programsMb,
      unit: "MB",
      peers: peerIf("Nomad", nomad?.programsMb),
    },
  ];
}
