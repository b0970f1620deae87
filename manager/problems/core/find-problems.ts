/** The one judgement of what is wrong in a cluster. */
import type { Finding, RuleInput } from "./finding.js";
import { findDownNodes, findWeakQuorum } from "./rules/down-nodes.js";
import { findFailingRoutes } from "./rules/failing-routes.js";
import { findFailingServices } from "./rules/services.js";
import { findUndoneReleases } from "./rules/undone-releases.js";

const RULES: readonly ((input: RuleInput) => readonly Finding[])[] = [
  findDownNodes,
  findWeakQuorum,
  findFailingServices,
  findFailingRoutes,
  findUndoneReleases,
];

export function findProblems(input: RuleInput): Finding[] {
  return RULES.flatMap((rule) => rule(input));
}
