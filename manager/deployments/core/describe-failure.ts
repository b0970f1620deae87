/** Joins the verdict on a release with what its failed tasks say, so that each cause appears once. */
import type { ExplainedFailure } from "../../releases/watch/core/plan-watch.js";

export interface FailedTaskReport {
  /** The name of its service in the Compose file. */
  readonly service: string;
  /** Its error, as the verdict may quote it. */
  readonly error: string;
  /** The same in plain words, with the host. */
  readonly cause: string;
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
    const line = lines[index] ?? "";
    if (index === -1) lines.push(cause);
    else if (error !== "" && line.endsWith(`: ${error}`))
      lines[index] = line.slice(0, -error.length) + cause;
    else if (!isQuoted(error, line)) lines[index] = `${line}: ${cause}`;
    if (lines.length > 1 && output.length > 0) lastLines.push(`The last lines of ${service}:`);
    lastLines.push(...output);
  }
  return { message: lines.join("\n"), lastLines };
}

/** Replicas with the same fault may differ in how long they have not been ready. */
function isQuoted(error: string, line: string): boolean {
  return error !== "" && line.includes(error.replace(/^not ready[^:]*: /, ""));
}
