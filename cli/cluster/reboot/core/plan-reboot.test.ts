import { expect, test } from "vitest";

import type { DrainPlan, RebootTurn } from "../../../../shared/docker-api/maintenance.js";
import type { Node } from "../../../../shared/docker-api/node-spec.js";
import type { RaftReport } from "../../../../shared/docker-api/raft-report.js";
import type { Service } from "../../../../shared/docker-api/service-spec.js";
import { missingTasks } from "../../core/cluster-health.js";
import {
  canBeRebalanced,
  progressToContinue,
  quorumRefusal,
  quorumWarning,
  rankOf,
  readyCounts,
} from "./plan-reboot.js";

const TURN: RebootTurn = { NodeID: "b", Availability: "pause", Ready: { web: 3 } };
const [FINISHED, NOTHING] = [
  { Done: ["a"], Commands: { a: "1" } },
  { Done: [], Commands: {} },
];
const STOPPED = { ...FINISHED, Turn: { ...TURN, BootID: "7" } };

const planWith = (...Services: object[]) => ({ Services }) as unknown as DrainPlan;

function web(RunningTasks: number, Replicas: number, ContainerSpec = {}): Service {
  const Spec = { Name: "web", Mode: { Replicated: { Replicas } }, TaskTemplate: { ContainerSpec } };
  return { ID: "web", Spec, ServiceStatus: { RunningTasks, DesiredTasks: Replicas } } as Service;
}

test.each([
  ["continues", 60, false, "drain", STOPPED],
  ["forgets a host that was removed", 60, false, undefined, FINISHED],
  ["starts over, and still puts the host back", 60, true, "drain", { ...NOTHING, Turn: TURN }],
  ["starts over after a day", 90_000, false, "drain", { ...NOTHING, Turn: TURN }],
  ["leaves a host as a user has put it back", 90_000, false, "active", NOTHING],
])("a repetition %s", (_, IdleSeconds, startsOver, Availability, expected) => {
  const nodes = (Availability ? [{ ID: "b", Spec: { Availability } }] : []) as Node[];
  const status = { Version: 1, IsHeld: false, IdleSeconds, Progress: STOPPED };
  expect(progressToContinue(status, nodes, { startsOver })).toEqual(expected);
});

test("workers go first, then followers, the leader, and the hosts of primaries", () => {
  const rank = (ManagerStatus: object | undefined, HasPrimary = false) =>
    rankOf({ ManagerStatus } as Node, planWith({ HasPrimary }));
  expect([rank(undefined), rank({}), rank({ Leader: true }), rank(undefined, true)]).toEqual([
    0, 1, 2, 3,
  ]);
});

test.each([
  ["+", undefined, 1],
  ["++", undefined, 1],
  ["+++", undefined, 0],
  ["++-", expect.stringMatching(/without m0 .* no quorum: .* m2$/), 0],
  ["++++-", undefined, 0],
])("the reboot of the first of the managers %s", (states, obstacle, warnings) => {
  const members = states.split("").map((state, index) => ({
    nodeId: `m${index}`,
    reachability: state === "+" ? "reachable" : "unreachable",
  }));
  const raft = { members } as unknown as RaftReport;
  expect([quorumRefusal(raft, "m0"), quorumRefusal(raft, "worker")]).toEqual([obstacle, undefined]);
  expect(quorumWarning(raft, ["m0"], { isLocking: false })).toHaveLength(warnings);
});

test("a service must return to the tasks that it had, and can have", () => {
  const before = readyCounts([web(2, 3)], planWith());
  expect([web(1, 3), web(2, 3), web(1, 1)].map((now) => missingTasks([now], before))).toEqual([
    "the service web has 1 of 2 ready tasks",
    undefined,
    undefined,
  ]);
  expect(readyCounts([web(3, 3)], planWith({ ID: "web", Tasks: [{ Outcome: "stops" }] }))).toEqual({
    web: 2,
  });
});

test("only complete services with several replicas and no data are rebalanced", () => {
  const paused: Service = { ...web(3, 3), UpdateStatus: { State: "paused" } };
  const others = [web(1, 1), web(2, 3), web(3, 3, { Mounts: [{ Source: "data" }] }), paused];
  expect([web(3, 3), ...others].filter(canBeRebalanced)).toEqual([web(3, 3)]);
});
