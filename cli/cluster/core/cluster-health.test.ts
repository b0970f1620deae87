import { expect, test } from "vitest";

import { DAY_MS } from "../../../shared/core/time.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import {
  certificateProblems,
  managersWarning,
  serviceProblem,
  volumeLosses,
} from "./cluster-health.js";

test.each([
  ["node", 18, []],
  ["node", 10, ["the certificate of x expires on 1970-01-11: it should have been renewed"]],
  ["client", 15, []],
  ["client", -1, ["has expired on 1969-12-31: issue a new one"]],
  ["root", 80, ["skep swarm ca --rotate"]],
] as const)("a %s certificate of 90 days with %d days left: %j", (kind, days, problems) => {
  const certificate = { kind, name: "x", fromMs: (days - 90) * DAY_MS, untilMs: days * DAY_MS };
  expect(certificateProblems([certificate], 0)).toEqual(
    problems.map((text) => expect.stringContaining(text) as unknown),
  );
});

test("current and kept copies are lost with their host", () => {
  const copy = (Name: string, NodeID: string) => ({
    Name,
    NodeID,
    Hostname: NodeID,
    Slot: "",
    Tasks: [],
  });
  const losses = volumeLosses(
    ["a"],
    [
      copy("of-an-earlier-release", "a"),
      { ...copy("files", "a"), Key: "files", Role: "current" },
      { ...copy("files.scratch-2", "a"), Key: "files", Role: "scratch" },
      { ...copy("data.kept-1", "a"), Key: "data", CopyID: "1", Role: "kept" },
      { ...copy("data", "b"), Key: "data", Role: "current" },
    ],
  );
  expect(losses).toEqual([
    expect.stringContaining("the volume of-an-earlier-release exists only on a"),
    expect.stringContaining("skep volume move --stop --node a --to NODE files"),
    expect.stringContaining("skep volume backup --copy 1 data FILE"),
  ]);
});

test.each([
  [{ Role: "current", LastBackupAt: "2026-01-01T00:00:00Z" }, "skep backup restore data"],
  [{ Role: "current" }, "bring that host back"],
  [{ Role: "kept", LastBackupAt: "2026-01-01T00:00:00Z" }, "bring that host back"],
] as const)("nothing can be moved or saved from a host that is down: %j", (facts, advice) => {
  const copy = { Name: "data", NodeID: "a", Hostname: "a", Slot: "", Tasks: [], ...facts };
  expect(volumeLosses(["a"], [{ ...copy, Unreachable: "down" }])).toEqual([
    expect.stringContaining(advice),
  ]);
});

test("a service is unhealthy while it lacks tasks, but a job is not", () => {
  const short = {
    Spec: { Name: "web" },
    ServiceStatus: { RunningTasks: 2, DesiredTasks: 3 },
  } as Service;
  expect(serviceProblem([{ ...short, JobStatus: {} } as Service])).toBeUndefined();
  expect(serviceProblem([short])).toBe("the service web runs 2 of 3 tasks");
});

test.each([
  [3, 3, undefined],
  [1, 1, undefined],
  [2, 2, "WARNING: the cluster will have 2 managers, and accept no changes if one of them fails"],
  [1, 3, "WARNING: the cluster will have 1 manager, and accept no changes if it fails"],
  [3, 5, "WARNING: the cluster will have 3 managers, and not 5"],
])("%d managers where %d are wanted: %s", (count, wanted, warning) => {
  expect(managersWarning(count, wanted).map((line) => line.split(". ")[0])).toEqual(
    warning ? [warning] : [],
  );
});
