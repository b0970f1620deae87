/** A recovery begins and commits only for a host that is lost, and only if it can start the services. */
import type { VolumeOperation } from "../../../../shared/records/volume-operation.js";
import { allHave, workloadOf } from "../workloads.js";
import type { World } from "../world.js";
import type { CurrentCopies } from "./current-copies.js";

export function checkRecoveries(world: World, current: CurrentCopies): void {
  const objection = (key: string): string | undefined => {
    if (workloadOf(key).hasStandby) return undefined;
    if (!allHave(workloadOf(key), "recover_after")) return "another volume cannot be recovered";
    const backup = world.repository.backups.findLast((one) => one.key === key);
    const copy = backup && current.of(backup.content);
    if (copy === undefined || !world.copies.includes(copy)) return undefined;
    const host = world.host(copy.host);
    const node = world.view.node(host.worker.nodeId);
    if (node?.spec.Availability === "drain") return `${host.name} is drained`;
    const isBack = node?.status.state === "ready" && host.connectedMs > 0;
    return isBack ? `${host.name} is ready, and has the volume` : undefined;
  };
  const check = ({ by, operation, volumes }: VolumeOperation): void => {
    for (const key of by === "recovery" && operation === "restore" ? volumes : []) {
      const reason = objection(key);
      if (reason !== undefined)
        world.report("a recovery is no worse than waiting", `${key} is recovered, but ${reason}`);
    }
  };
  world.events.on("began", check).on("committed", check);
}
