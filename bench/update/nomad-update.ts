/** The same rolling update in Nomad, timed by the engines' events. */
import type { LabHost } from "../../deploy/lab/layout.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { HostContainers } from "../host-containers.js";
import type { NomadCluster } from "../nomad/nomad-cluster.js";
import { lastChangeAtMs, LIMIT_MS, runsOnly } from "./rolling-update.js";
import { NEW_IMAGE, OLD_IMAGE, serviceSpec, withImage } from "./updated-service.js";

/** @returns seconds from the request to the end of the last old container and the start of the last new one */
export async function measureNomadUpdate(
  hosts: readonly LabHost[],
  nomad: NomadCluster,
  run: string,
): Promise<number> {
  const containers = await HostContainers.watch(hosts, run);
  const until = (holds: () => boolean): Promise<void> =>
    containers.waitUntil(holds, AbortSignal.timeout(LIMIT_MS));
  try {
    await nomad.create(serviceSpec(run));
    await until(() => runsOnly(containers, OLD_IMAGE));
    await nomad.untilDeployed(run);
    const beganAtMs = systemClock.wallMs();
    await nomad.create(withImage(serviceSpec(run), NEW_IMAGE));
    await until(() => runsOnly(containers, NEW_IMAGE));
    const seconds = (lastChangeAtMs(containers) - beganAtMs) / 1000;
    await nomad.remove(run);
    await until(() => containers.running.length === 0);
    return seconds;
  } finally {
    containers.close();
  }
}
