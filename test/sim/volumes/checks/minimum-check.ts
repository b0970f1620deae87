/** Backups, moves, drains and updates keep the minimum of a service. Restores need not. */
import { allOperations } from "../../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { KEEPS_MINIMUM, stoppedBelowMinimum } from "../../cluster/minimum-check.js";
import type { World } from "../world.js";

export function checkMinimums(world: World): void {
  world.cluster.store.watch(({ events }) => {
    const { isRestoringState, view } = world;
    if (isRestoringState) return;
    for (const { serviceId, slot } of stoppedBelowMinimum(view, events)) {
      const isExempt = allOperations(view).some(
        (running) =>
          running.volumes.some((key) => key.startsWith(`${serviceId}-${slot}`)) &&
          (("ignoresMinimum" in running && running.ignoresMinimum) ||
            ["restore", "revert"].includes(running.operation)),
      );
      if (!isExempt) world.report(KEEPS_MINIMUM, `${serviceId}.${slot} is stopped`);
    }
  });
}
