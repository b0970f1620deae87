/** The service of the benchmark `idle` in the peers, and what a host uses. */
import { setTimeout as sleep } from "node:timers/promises";

import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { assert } from "../../shared/errors/assert.js";
import { processorSeconds, type Usage } from "../cost/host-usage.js";
import { TASKS } from "../cost/measured-service.js";
import { HostContainers } from "../host-containers.js";
import type { NomadCluster } from "../nomad/nomad-cluster.js";
import type { PeerCluster } from "../peer-cluster.js";
import { memoryMb } from "../process-memory.js";
import { LIMIT_MS, serviceSpec } from "../recover/recovering-service.js";

const RUN = "peer";

/** Resolves once all its tasks run. */
export async function startPeerService(lab: Laboratory, peer: PeerCluster): Promise<void> {
  const containers = await HostContainers.watch(lab.hosts, RUN);
  try {
    const EndpointSpec = { Ports: [{ TargetPort: 80 }] };
    await peer.create({ ...serviceSpec(RUN, TASKS), EndpointSpec });
    const isSpread = (): boolean =>
      lab.hosts.every(({ name }) => containers.on(name).length === TASKS / lab.hosts.length);
    await containers.waitUntil(isSpread, AbortSignal.timeout(LIMIT_MS));
  } finally {
    containers.close();
  }
}

/** The share of a core that each part uses on the host during the next seconds. */
export async function processorPercent(
  lab: Laboratory,
  host: string,
  seconds: number,
): Promise<Usage> {
  const before = processorSeconds(lab, [host]);
  await sleep(seconds * 1_000);
  const after = processorSeconds(lab, [host]);
  const percent = (part: keyof Usage): number => (100 * (after[part] - before[part])) / seconds;
  return { engine: percent("engine"), programs: percent("programs"), skepd: percent("skepd") };
}

/** As for Skep: the resident memory of the daemon, and of its programs what they do not share. */
export function nomadMemoryMb(
  nomad: NomadCluster,
  host: string,
): { readonly agent: number; readonly programs: number } {
  const all = nomad.processesOn(host);
  const agent = all.find(({ argv }) => argv[1] === "agent");
  assert(agent !== undefined, "Nomad's agent runs");
  const others = all.filter((one) => one !== agent).map(({ pid }) => memoryMb(pid, "RssAnon"));
  return { agent: memoryMb(agent.pid, "VmRSS"), programs: others.reduce((a, b) => a + b, 0) };
}
