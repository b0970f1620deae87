/** The plan of a drain in words. */
import type {
  DrainedService,
  DrainedTask,
  DrainPlan,
} from "../../../shared/docker-api/maintenance.js";

const OUTCOMES: Readonly<Record<DrainedTask["Outcome"], string>> = {
  moves: "moves to another node",
  waits: "stops and waits",
  ends: "stops, because its service is global",
  stops: "stops for good, because its restart policy does not replace it",
  aborts: "is a job, and is stopped unless it ends before",
  blocks: "cannot stop",
};

/** The lines are indented, because they follow a line that names the nodes. */
export function describeDrain(plan: DrainPlan): string[] {
  return [
    ...[...plan.Moves, ...(plan.Switches ?? [])].map(
      ({ Keys, To }) => `the volume ${Keys.join(" with ")} moves to ${To}`,
    ),
    ...plan.Services.flatMap(({ Tasks }) => Tasks).map(
      ({ Name, Outcome, Reason }) => `${Name} ${OUTCOMES[Outcome]}${Reason ? `: ${Reason}` : ""}`,
    ),
    ...interruptions(plan),
  ].map((line) => `  ${line}`);
}

export function interruptions({ Services }: DrainPlan): string[] {
  const lines: string[] = [];
  for (const service of Services) {
    const effect = interruptionOf(service);
    if (effect !== undefined) lines.push(`INTERRUPTED: ${service.Name} ${effect}`);
  }
  return lines;
}

function interruptionOf({ HasPrimary, Interruption }: DrainedService): string | undefined {
  if (Interruption === "lasting")
    return "is down, because no other node runs or takes a task of it";
  if (Interruption === "brief") return "is down until it has started on another node";
  return HasPrimary ? "has no primary until another task takes that role" : undefined;
}
