import { expect, test } from "vitest";

import { type ReadinessFacts, readinessProblems } from "./readiness.js";

const READY: ReadinessFacts = {
  swarm: { state: "active", error: "" },
  session: { kind: "connected" },
  engine: { kind: "answers" },
};

test.each<[string, Partial<ReadinessFacts>, readonly string[]]>([
  ["a connected node", {}, []],
  [
    "a host in no swarm",
    { swarm: { state: "inactive", error: "" } },
    ["this host is not in a swarm"],
  ],
  [
    "a host that is joining",
    { swarm: { state: "pending", error: "" } },
    ["this host is joining or leaving a swarm"],
  ],
  ["a removed node", { swarm: { state: "error", error: "it was removed" } }, ["it was removed"]],
  [
    "a locked manager",
    { swarm: { state: "locked", error: "unlock it" }, session: { kind: "searching" } },
    ["unlock it"],
  ],
  ["a manager without a quorum", { leaderProblem: "2 are missing" }, ["2 are missing"]],
  [
    "a host without manager and engine",
    {
      session: { kind: "searching", reason: "10.0.0.1:2377: refused" },
      engine: { kind: "away", reason: "is it running?" },
    },
    [
      "no session with a manager: 10.0.0.1:2377: refused",
      "the engine does not answer: is it running?",
    ],
  ],
])("%s", (_name, facts, expected) => {
  expect(readinessProblems({ ...READY, ...facts })).toEqual(expected);
});
