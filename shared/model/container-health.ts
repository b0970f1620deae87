/** The results of a container's health check, as its engine reports them. */
import type { ContainerHealth } from "../docker-api/engine-bodies.js";

/** The output becomes part of a task's status. Programs print the cause of a failure last. */
const OUTPUT_CHARACTERS_MAX = 300;

/** What the last check printed, as one line; undefined unless it has failed. */
export function failedCheck(health: ContainerHealth | null | undefined): string | undefined {
  const last = health?.Log?.at(-1);
  if (last === undefined || last.ExitCode === 0) return undefined;
  return (
    endOfOutput(last.Output) || `the check ended with status ${last.ExitCode} and printed nothing`
  );
}

/** The end of a check's output, as one line. */
export function endOfOutput(output: string): string {
  const text = output.replace(/\s+/g, " ").trim();
  if (text.length <= OUTPUT_CHARACTERS_MAX) return text;
  return `…${Array.from(text).slice(-OUTPUT_CHARACTERS_MAX).join("")}`;
}
