/** The same loss of a host in Docker's Swarm mode, on the same engines. Once, because it takes long. */
import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { HostContainers } from "../host-containers.js";
import { SwarmMode } from "../update/swarm-mode.js";
import { LIMIT_MS, replacementsOf, REPLICAS_PER_HOST, serviceSpec } from "./recovering-service.js";

const RUN = "swarm";

/** @returns seconds until the victim's tasks run elsewhere. The first host is the leader. */
export async function loseSwarmHost(
  lab: Laboratory,
  managers: number,
  victim: string,
): Promise<number> {
  await using swarm = await SwarmMode.form(lab.hosts, managers);
  const containers = await HostContainers.watch(lab.hosts, RUN);
  try {
    await swarm.api.call(
      "POST",
      "/services/create",
      serviceSpec(RUN, lab.hosts.length * REPLICAS_PER_HOST),
    );
    const isSpread = (): boolean =>
      lab.hosts.every(({ name }) => containers.on(name).length === REPLICAS_PER_HOST);
    await containers.waitUntil(isSpread, AbortSignal.timeout(LIMIT_MS));
    const before = new Set(containers.running.map(({ id }) => id));
    const cutAtMs = systemClock.wallMs();
    await lab.cut(victim);
    const starts = (): number[] => replacementsOf(containers, before, victim);
    await containers.waitUntil(
      () => starts().length >= REPLICAS_PER_HOST,
      AbortSignal.timeout(2 * LIMIT_MS),
    );
    const tookMs = Math.max(...starts()) - cutAtMs;
    await lab.mend(victim);
    return tookMs / 1000;
  } finally {
    containers.close();
  }
}
