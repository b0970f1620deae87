/** Prints what happens in a run. */
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { recordChange } from "../../../manager/store/records/core/read-records.js";
import { describeEvent } from "../whole/describe-event.js";
import { describeCopy } from "./facts.js";
import type { World } from "./world.js";

export function trace(world: World, print: (line: string) => void): void {
  const { cluster, events } = world;
  const log = (line: string): void => print(`${(cluster.nowMs / 1_000).toFixed(2)}s ${line}`);
  world.log = log;
  cluster.store.watch((batch) => {
    batch.events
      .flatMap((event) => describeRecord(event) ?? describeEvent(event) ?? [])
      .forEach(log);
  });
  for (const kind of ["started", "stopped"] as const) {
    events.on(kind, ({ copies, service, slot }) =>
      log(`${service}.${slot} has ${kind} with ${copies.map(describeCopy).join(", ")}`),
    );
  }
  events.on("ended", ({ volumes }, { message, operation, result }) =>
    log(`${operation} of ${volumes.join(", ")} has ${result}: ${message}`),
  );
}

function describeRecord(event: StoreEvent): string | undefined {
  const { after } = recordChange(event) ?? {};
  if (after?.kind === "volume-operation") return `operation ${JSON.stringify(after.facts)}`;
  if (after?.kind !== "volume") return undefined;
  const { backups, copies, epoch, slots } = after.facts;
  const places = copies.map(
    ({ id, name, nodeId, renameTo, role }) =>
      `${role} ${name} (${id.slice(0, 8)}) on ${nodeId}${renameTo ? ` to be ${renameTo}` : ""}`,
  );
  return `volume ${after.key} of ${slots.join(" ")} in epoch ${epoch}, ${backups.snapshots.length} backups: ${places.join(", ")}`;
}
