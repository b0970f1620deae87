/** Skep destroys no acknowledged write, and each is in a copy that it lists. */
import {
  allOperations,
  allVolumes,
} from "../../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { type Copy, describeCopy, type Write } from "../facts.js";
import type { World } from "../world.js";

export function checkWrites(world: World): void {
  const { events } = world;
  /** Without those that were lost with a disk, until a task has them again. */
  const acknowledged = new Set<Write>();
  const missing = (writes: readonly Write[], copies: readonly Copy[]): readonly Write[] => {
    const present = new Set(writesOf(copies));
    return writes.filter((write) => acknowledged.has(write) && !present.has(write));
  };
  events.on("written", (write) => acknowledged.add(write));
  events.on("started", ({ copies }) =>
    writesOf(copies).forEach((write) => acknowledged.add(write)),
  );
  events.on("diskLost", (host, copies) => {
    const lasting = world.copies.filter((copy) => !mayBeRemoved(world, copy, host));
    for (const write of missing(writesOf(copies), lasting)) acknowledged.delete(write);
  });
  events.on("destroyed", (copy, { writes }) => {
    const { length } = missing(writes, world.copies);
    if (length > 0)
      world.report("Skep destroys no data", `${length} writes were only in ${describeCopy(copy)}`);
  });
  events.on("settled", () => {
    const listed = allVolumes(world.view)
      .flatMap(({ copies }) => copies)
      .filter(({ role }) => role !== "scratch");
    const isListed = ({ host, id, name }: Copy): boolean =>
      listed.some((one) => one.id === id && one.name === name && one.hostname === host);
    const [lost] = missing([...acknowledged], world.copies.filter(isListed));
    if (lost === undefined) return;
    const places = world.copies.filter(({ content }) => content.writes.includes(lost));
    world.report(
      "every write is in a listed copy",
      `one is only in ${places.map(describeCopy).join(", ")}`,
    );
  });
}

/** The leader may remove the original of a move before it learns that the target is lost. */
function mayBeRemoved(world: World, { name }: Copy, lostHost: string): boolean {
  const target = world.host(lostHost).worker.nodeId;
  return (
    name.includes(".scratch-") ||
    allOperations(world.view).some(
      (running) =>
        running.operation === "move" &&
        running.committed !== undefined &&
        running.nodeId === target,
    )
  );
}

function writesOf(copies: readonly Copy[]): readonly Write[] {
  return copies.flatMap(({ content }) => content.writes);
}
