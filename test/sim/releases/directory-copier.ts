/** The part of the agents that copies a directory of a host into a volume. */
import type { VolumesOfNodes } from "../../../manager/features/volumes/memory.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { AlreadyExistsError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { VolumeHost } from "../volumes/volume-host.js";
import type { ReleaseContext } from "./databases.js";

export const COPY_MS = 20 * SECOND_MS;

/** @param clock the leader's, because its copy ends with its process */
export function directoryCopier(
  context: ReleaseContext,
  hosts: readonly VolumeHost[],
  clock: Clock,
): VolumesOfNodes {
  const unsupported = (): Promise<never> => Promise.reject(new UnavailableError("not simulated"));
  return {
    read: unsupported,
    write: unsupported,
    remove: unsupported,
    async carryOut(nodeId, order, { signal }) {
      const host = hosts.find(({ worker }) => worker === context.worker(nodeId));
      if (order.kind !== "import" || host === undefined) return await unsupported();
      if (host.find(order.name) !== undefined) throw new AlreadyExistsError("volume", order.name);
      for (let copiedMs = 0; copiedMs < COPY_MS; copiedMs += SECOND_MS) {
        if (host.connectedMs === 0) throw new UnavailableError(`${host.name} is not connected`);
        if (host.running().some(({ service }) => service === "shop_worker"))
          context.reportViolation("no task writes to a directory during its copy", host.name);
        await clock.sleep(SECOND_MS, signal);
      }
      host.create(order.name, order.name, order.labels ?? {});
      host.worker.hostChanged();
    },
  };
}
