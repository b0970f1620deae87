/** The volumes of a group are of one moment when a task starts, unless the user has chosen otherwise. */
import { describeCopy } from "../facts.js";
import { allHave, type WorkloadName, workloadNameOf, workloadOf } from "../workloads.js";
import type { World } from "../world.js";

export function checkMoments(world: World): void {
  const { events } = world;
  const mixed = new Set<WorkloadName>();
  events.on("warned", (key, warning) => {
    if (/of that time|of the same time|also need/.test(warning)) mixed.add(workloadNameOf(key));
  });
  events.on("createdByHand", ({ name }) => mixed.add(workloadNameOf(name)));
  events.on("started", ({ copies, service }) => {
    if (mixed.has(workloadNameOf(service)) || !allHave(workloadOf(service), "stop")) return;
    const moments = new Set(copies.map(({ content }) => content.writes.at(-1)?.atMs));
    if (moments.size > 1)
      world.report("a group starts on one moment", copies.map(describeCopy).join(", "));
  });
}
