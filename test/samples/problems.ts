/** A problem as the API shows it. */
import type { Problem } from "../../shared/docker-api/problem.js";

export function sampleProblem(fields: Partial<Problem> = {}): Problem {
  return {
    ID: "p1".padEnd(25, "0"),
    Kind: "node.down",
    Subject: { Type: "node", Name: "host3" },
    Severity: "critical",
    Since: "2026-01-01T00:00:00Z",
    Cause: "Node host3 is down",
    Remedy: "Start the host.",
    Effects: [],
    Stacks: [],
    ...fields,
  };
}
