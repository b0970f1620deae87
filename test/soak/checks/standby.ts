/** A wait for a lost host is excused if there was no standby, so the standby must return after each fault. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { type Evidence, overlap, type Span, without } from "../evidence.js";
import { LOSS_MS, RECOVERY_MS } from "../limits.js";
import type { Site } from "../site/site.js";
import { NOTES_VOLUMES } from "../site/stacks.js";
import { clockOf, secondsOf } from "../timeline.js";
import type { Check } from "./check.js";
import { taskChanges } from "./task-changes.js";
import { excusesFor } from "./visitors.js";

export const standby: Check = {
  name: "the standby was kept current, and has stopped no task",
  run: async (site) => [
    ...(await oldStandbys(site)),
    ...timesWithoutStandby(site.evidence, Date.now()),
    ...unexcusedRestarts(site.evidence),
  ],
};

async function oldStandbys({ managers }: Site): Promise<string[]> {
  const copies = await managers.read("GET /skep/v1/volumes", { query: { ages: "1" } });
  return NOTES_VOLUMES.flatMap((volume) => {
    const { Standby } = copies.find(({ Key, Role }) => Key === volume && Role === "current") ?? {};
    const ageMs = (Standby?.AgeSeconds ?? Infinity) * SECOND_MS;
    if (Standby?.State === "current" && ageMs <= LOSS_MS) return [];
    return [`at the end, the standby of ${volume} is ${JSON.stringify(Standby)}`];
  });
}

export function timesWithoutStandby({ absences, placements }: Evidence, nowMs: number): string[] {
  const whole = { fromMs: placements[0]?.fromMs ?? 0, untilMs: nowMs };
  const excused: Span[] = [...placements.filter(({ state }) => state === "current"), ...absences];
  return excused
    .reduce((rest, span) => without(rest, span), [whole])
    .filter(({ fromMs, untilMs }) => untilMs - fromMs > RECOVERY_MS)
    .map(
      ({ fromMs, untilMs }) =>
        `the notes had no current standby for ${secondsOf(untilMs - fromMs)} from ${clockOf(fromMs)}, although all hosts were there`,
    );
}

/** A task can be replaced within the seconds in which any fault may refuse some visitors. */
export function unexcusedRestarts(evidence: Evidence): string[] {
  const stops = [
    ...excusesFor(evidence, "notes").filter(({ extent }) => extent === "all"),
    ...evidence.switches,
  ];
  return taskChanges(evidence.requests.notes)
    .filter((change) => !stops.some((stop) => overlap(stop, change)))
    .map(({ fromMs }) => `the task of the notes was replaced at ${clockOf(fromMs)}`);
}
