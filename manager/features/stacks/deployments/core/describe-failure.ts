/** Joins the verdict on a release with what its failed tasks say, so that each cause appears once. */
import type { ExplainedFailure } from "../../releases/watch/core/plan-watch.js";

export interface FailedTaskReport {
  /** The name of the task's service in the Compose file. */
  readonly service: string;
  /** The task's error, in the form in which the verdict may quote it. */
  readonly error: string;
  /** The error in plain words, with the name of the host. */
  readonly cause: string;
  /** The last lines that the task printed. */
  readonly output: readonly string[];
}

/** The status of an update has Docker's sentence, which names a task only by its id. */
const DOCKER_SENTENCE =
  /(?:: rollback completed)?: update (?:paused|rolled back) due to failure or early termination of task \w+/g;

export function describeFailure(
  verdict: string,
  tasks: readonly FailedTaskReport[],
): ExplainedFailure {
  const lines = verdict.replaceAll(DOCKER_SENTENCE, "").split("\n");
  const lastLines: string[] = [];
  for (const { cause, error, output, service } of tasks) {
    const index = lines.findIndex((line) => lines.length === 1 || line.startsWith(`${service}: `));
    const line = lines[index];
    if (line === undefined) {
      lines.push(cause);
    } else if (error !== "" && line.endsWith(`: ${error}`)) {
      // The plain words replace the raw error.
      lines[index] = line.slice(0, -error.length) + cause;
    } else if (!isQuoted(error, line)) {
      lines[index] = `${line}: ${cause}`;
    }
    if (lines.length > 1 && output.length > 0) lastLines.push(`The last lines of ${service}:`);
    lastLines.push(...output);
  }
  return { message: lines.join("\n"), lastLines };
}

/** Replicas with the same fault may differ in how long they have not been ready. */
function isQuoted(error: string, line: string): boolean {
  return error !== "" && line.includes(error.replace(/^not ready[^:]*: /, ""));
}
