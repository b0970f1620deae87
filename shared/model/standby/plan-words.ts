/** What a plan says about the volumes that gain a standby. */
import type { PlannedStandbys } from "../../docker-api/stack-plan.js";

/** The first line is a step of the plan, and the others are its details. */
export function standbyLines({ ByGroup, Converted, Stopped, Volumes }: PlannedStandbys): string[] {
  const lines = [`keep a standby of ${Volumes.join(", ")} on another host`];
  if (ByGroup.length > 0)
    lines.push(`that includes ${ByGroup.join(", ")}, because a service needs all of its volumes`);
  if (Converted.length > 0)
    lines.push(`converting ${Converted.join(", ")} stops ${Stopped.join(", ")} once, briefly`);
  lines.push("a lost host then costs a restart on the standby, and the last seconds of writes");
  return lines;
}

/** For the commands that print warnings, and no plan. */
export function standbyNotice(standbys: PlannedStandbys): string {
  return `Skep will ${standbyLines(standbys).join("; ")}.`;
}
