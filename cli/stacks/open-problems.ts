/** Mentions the open problems of a stack after its deployment. */
import { isSilenced } from "../../shared/model/status-text.js";
import { printable } from "../../shared/printable-text.js";
import { type CommandContext, printLine } from "../context.js";
import { NO_RETRY } from "../daemon/failover.js";
import { unless } from "../optional-answer.js";

const PROBLEMS_SHOWN = 3;

/**
 * The outcome of the deployment does not depend on the list, so a failure to get it is ignored.
 * @param named the kinds of problems of which the plan has already warned
 */
export async function mentionProblems(
  { client, stderr }: CommandContext,
  stack: string,
  rollout: "continues" | "ended",
  named: readonly string[],
): Promise<void> {
  const list = await unless("failed", client.withRetry(NO_RETRY).request("GET /skep/v1/problems"));
  const problems = (list?.Open ?? [])
    .filter(({ Kind, Stacks }) => Stacks.includes(stack) && !named.includes(Kind))
    .filter((problem) => !isSilenced(problem) && !problem.Recovering);
  if (problems.length === 0) return;
  const count =
    problems.length === 1 ? "1 open problem concerns" : `${problems.length} open problems concern`;
  const caveat = rollout === "continues" ? ", which this deployment may still mend" : "";
  printLine(stderr, `${count} ${stack}${caveat} (see \`skep status\`):`);
  for (const { Cause, Severity } of problems.slice(0, PROBLEMS_SHOWN))
    printLine(stderr, `  ${Severity}: ${printable(Cause)}`);
}
