/** Runs the planned faults and the operator's actions side by side. */
import { setTimeout as sleep } from "node:timers/promises";

import { LANES, type PlannedStep } from "./plan.js";
import type { Site } from "./site/site.js";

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
      if (elapsedMs >= stormMs) {
        evidence.note(lane, `step ${step.number} is left out, because the storm is over`);
        continue;
      }
      await sleep(Math.max(0, step.atMs - elapsedMs));
      evidence.startsMs[step.number] = Date.now() - startedMs;
      evidence.note(lane, `step ${step.number}: ${step.title}`);
      await step.run(site).catch((error: unknown) => {
        const failure = `step ${step.number} has failed: ${String(error)}`;
        evidence.note(lane, failure);
        evidence.failedSteps.push(failure);
      });
    }
  });
  await Promise.all(lanes);
}
