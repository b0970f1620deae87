import { expect, test } from "vitest";

import type { ProblemFacts } from "../../../../shared/records/problem.js";
import { type Finding, findingKey } from "./finding.js";
import { groupFindings } from "./group-findings.js";

const key = (name: string): string => findingKey("service.replicas", name);

function finding([name, causes]: [string, string[]]): Finding {
  const subject = { Type: "service", Name: name };
  return {
    kind: "service.replicas",
    subject,
    severity: "warning",
    cause: name,
    remedy: "",
    causedBy: causes.map(key),
  };
}

test.each<[string, Record<string, string[]>, string[], string[]]>([
  ["a chain has one root", { a: ["b"], b: ["c"], c: [] }, [], ["c: a,b"]],
  ["the first cause that holds counts", { a: ["x", "c", "b"], b: [], c: [] }, [], ["c: a", "b: "]],
  ["a circle does not hide itself", { a: ["b"], b: ["a"] }, [], ["b: a"]],
  ["an open problem gets no cause later", { a: ["b"], b: [] }, ["a"], ["a: ", "b: "]],
])("%s", (_name, causes, open, expected) => {
  const groups = groupFindings(
    Object.entries(causes).map(finding),
    new Map(open.map((name) => [key(name), { problem: {} } as ProblemFacts])),
  );
  const shown = [...groups.values()].map(
    ({ effects, root }) => `${root.cause}: ${effects.map(({ cause }) => cause).join()}`,
  );
  expect(shown).toEqual(expected);
});
