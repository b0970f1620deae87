/** The one judgement of what is wrong in a cluster. */
import type { Finding, RuleInput } from "./finding.js";

const RULES: readonly ((input: RuleInput) => readonly Finding[])[] = [];

export function findProblems(input: RuleInput): Finding[] {
  return RULES.flatMap((rule) => rule(input));
}
