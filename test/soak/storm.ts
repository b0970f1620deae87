/** Runs the planned faults and the operator's actions side by side. */
import { setTimeout as sleep } from "node:timers/promises";

import { LANES, type PlannedStep } from "./plan.js";
import type { Site } from "./site/site.js";

/** A step that cannot begin before the end of the storm is left out. */
export async function runStorm(
  site: Site,
  steps: readonly PlannedStep[],
  stormMs: number,
): Promise<void> {
  const { evidence } = site;
  const startedMs = Date.now();
  evidence.note("soak", "the storm begins");
  const lanes = LANES.map(async (lane) => {
    for (const step of steps.filter((planned) => planned.lane === lane)) {
      const elapsedMs = Date.now() - startedMs;
      if (elapsedMs >= stormMs) return;
      await sleep(Math.max(0, step.atMs - elapsedMs));
      evidence.note(lane, `step ${step.number}: ${step.title}`);
      await step.run(site);
    }
  });
  await Promise.all(lanes);
}
