/** The same loss of a host in Docker Swarm and in Nomad, on the same engines. */
import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { SECOND_NS } from "../../shared/core/time.js";
import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { HostContainers } from "../host-containers.js";
import { SHORT_HEARTBEATS } from "../nomad/agent-config.js";
import { NomadCluster } from "../nomad/nomad-cluster.js";
import type { PeerCluster } from "../peer-cluster.js";
import type { Progress } from "../report.js";
import { SwarmMode } from "../update/swarm-mode.js";
import { waitUntil } from "../wait-until.js";
import { LIMIT_MS, replacementsOf, REPLICAS_PER_HOST, serviceSpec } from "./recovering-service.js";

const RUN = "peer";
/** By default, a new leader of Nomad waits five minutes for heartbeats. */
const RECOVERY_LIMIT_MS = 420_000;
/** Lets the managers learn that the tasks run. */
const SETTLE_MS = 2_000;
const WRITE_EVERY_MS = 250;

export interface RecoveryPeer {
  readonly form: (
    lab: Laboratory,
    managers: number,
    progress: Progress,
  ) => Promise<PeerCluster | undefined>;
  /** The ratio that Skep is to reach when a worker is lost. */
  readonly workerTarget?: number;
  /** What its tasks have besides the settings of Skep's. */
  readonly template?: TaskSpec;
}

export const TUNED_SWARM: RecoveryPeer = {
  form: (lab, managers) => SwarmMode.form(lab.hosts, managers, SECOND_NS),
  workerTarget: 0.5,
  // Unlike Skep, it also applies the default delay of 5 s to the tasks of a lost host.
  template: { RestartPolicy: { Delay: 0 } },
};

export const ALL_PEERS: readonly RecoveryPeer[] = [
  { form: (lab, managers) => SwarmMode.form(lab.hosts, managers), workerTarget: 0.1 },
  TUNED_SWARM,
  { form: (lab, servers, progress) => NomadCluster.form(lab, progress, { servers }) },
  {
    form: (lab, servers, progress) =>
      NomadCluster.form(lab, progress, { servers, heartbeats: SHORT_HEARTBEATS }),
    workerTarget: 0.5,
  },
];

export interface PeerLoss {
  readonly name: string;
  readonly workerTarget?: number | undefined;
  readonly tasksS: number;
  /** Only after the loss of the leader. */
  readonly writeS: number | undefined;
}

/** Each peer loses a worker if there is one manager, and else its leader. Once, because it takes long. */
export async function losePeerHosts(
  lab: Laboratory,
  peers: readonly RecoveryPeer[],
  managers: number,
  progress: Progress,
): Promise<PeerLoss[]> {
  const losses: PeerLoss[] = [];
  for (const { form, template, workerTarget } of peers) {
    await using peer = await form(lab, managers, progress);
    if (peer === undefined) continue;
    const loss = await loseHost(lab, peer, managers === 1 ? "worker" : "leader", template);
    progress(`${peer.name}: the tasks ran elsewhere after ${loss.tasksS.toFixed(2)} s`);
    losses.push({ ...loss, workerTarget });
  }
  return losses;
}

async function loseHost(
  lab: Laboratory,
  peer: PeerCluster,
  role: "leader" | "worker",
  template: TaskSpec = {},
): Promise<PeerLoss> {
  const containers = await HostContainers.watch(lab.hosts, RUN);
  try {
    const spec = serviceSpec(RUN, lab.hosts.length * REPLICAS_PER_HOST);
    await peer.create({ ...spec, TaskTemplate: { ...spec.TaskTemplate, ...template } });
    const isSpread = (): boolean =>
      lab.hosts.every(({ name }) => containers.on(name).length === REPLICAS_PER_HOST);
    await containers.waitUntil(isSpread, AbortSignal.timeout(LIMIT_MS));
    await systemClock.sleep(SETTLE_MS, AbortSignal.timeout(LIMIT_MS));
    const victim = role === "leader" ? await peer.leader() : "host2";
    const before = new Set(containers.running.map(({ id }) => id));
    const cutAtMs = systemClock.wallMs();
    await lab.cut(victim);
    const survivor = victim === "host1" ? "host2" : "host1";
    const writtenAtMs = role === "leader" ? await firstWrite(peer, survivor) : undefined;
    const starts = (): number[] => replacementsOf(containers, before, victim);
    await containers.waitUntil(
      () => starts().length >= REPLICAS_PER_HOST,
      AbortSignal.timeout(RECOVERY_LIMIT_MS),
    );
    const tasksS = (Math.max(...starts()) - cutAtMs) / 1000;
    await lab.mend(victim);
    return { name: peer.name, tasksS, writeS: writtenAtMs && (writtenAtMs - cutAtMs) / 1000 };
  } finally {
    containers.close();
  }
}

/**
 * The attempts overlap, because one that was forwarded to the lost leader hangs long after the
 * election.
 * @returns when the first one succeeded (wall clock, ms)
 */
async function firstWrite(peer: PeerCluster, host: string): Promise<number> {
  const writtenAtMs: number[] = [];
  let attempts = 0;
  const attempt = (): Promise<boolean> => {
    if (writtenAtMs.length > 0) return Promise.resolve(true);
    peer.create(serviceSpec(`written-${++attempts}`, 0), host).then(
      () => writtenAtMs.push(systemClock.wallMs()),
      () => undefined, // It is refused without a leader.
    );
    return Promise.resolve(false);
  };
  await waitUntil(attempt, LIMIT_MS, WRITE_EVERY_MS);
  return Math.min(...writtenAtMs);
}
