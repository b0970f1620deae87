import { describe, expect, test } from "vitest";

import type { ErrorCode } from "../../../shared/errors/cluster-error.js";
import type { NodeId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import {
  commandOf,
  createNode,
  createService,
  createTask,
  idOf,
  sampleCluster,
  sampleNode,
  sampleRevision,
  sampleService,
  sampleStatus,
} from "../../../test/store/samples.js";
import { applyCommand, type ApplyResult } from "./apply.js";
import type { Change, ChangeOf } from "./change.js";
import { emptyReplicatedState, type ReplicatedState } from "./replicated-state.js";

const S1 = idOf<ServiceId>("s1");
const S2 = idOf<ServiceId>("s2");
const N1 = idOf<NodeId>("n1");
const N2 = idOf<NodeId>("n2");
const T1 = idOf<TaskId>("t1");

const createCluster: Change = { kind: "create-cluster", cluster: sampleCluster() };
const assign: Change = { kind: "assign-task", taskId: T1, nodeId: N1, message: "assigned" };
const want = (desired: ChangeOf<"want-task">["desired"]): Change => ({
  kind: "want-task",
  taskId: T1,
  desired,
});
const observe = (...status: Parameters<typeof sampleStatus>): Change => ({
  kind: "observe-task",
  taskId: T1,
  status: sampleStatus(...status),
});
const removeT1: Change = { kind: "remove-task", taskId: T1 };
const removeS1: Change = { kind: "remove-service", serviceId: S1 };
const removeN1: Change = { kind: "remove-node", nodeId: N1 };
const updateS1 = (changes: Partial<ChangeOf<"update-service">> = {}): Change => ({
  kind: "update-service",
  serviceId: S1,
  frame: sampleService("s1").frame,
  revision: 1,
  ...changes,
});
const container = { containerId: "abc", pid: 12 };

/** A service with a task, and a node for it. */
const WORLD = [createNode("n1"), createService("s1"), createTask("t1", "s1")];
const PLACED = [...WORLD, assign];
const ENDED = [...PLACED, observe("running", { container }), observe("failed", { container })];

/** Applied one by one, so the created objects have the versions 1, 2, 3, … */
function replicaWith(changes: readonly Change[]): ReplicatedState {
  const replica = emptyReplicatedState();
  for (const change of changes)
    expect(applyCommand(replica, commandOf([change]))).toMatchObject({ kind: "applied" });
  return replica;
}

function apply(replica: ReplicatedState, ...changes: Change[]): ApplyResult {
  return applyCommand(replica, commandOf(changes));
}

describe("a change whose precondition fails is rejected", () => {
  const refused: readonly (readonly [string, readonly Change[], Change, ErrorCode, RegExp])[] = [
    ["a second cluster", [createCluster], createCluster, "already-exists", /cluster c1/],
    ["a missing cluster", [], { kind: "update-cluster", epoch: 2 }, "not-found", /not found/],
    [
      "an outdated version of the cluster",
      [createCluster],
      { kind: "update-cluster", expectedVersion: 7, spec: {} },
      "stale-version",
      /version 1.*from 7/,
    ],
    [
      "a lower epoch",
      [createCluster],
      { kind: "update-cluster", epoch: 0 },
      "failed-precondition",
      /1 and cannot go back to 0/,
    ],
    ["a duplicate node id", [createNode("n1")], createNode("n1"), "already-exists", /node n1/],
    ["a missing node", [], { kind: "update-node", nodeId: N1, spec: {} }, "not-found", /node n1/],
    [
      "an outdated version of a node",
      [createNode("n1")],
      { kind: "update-node", nodeId: N1, expectedVersion: 0, spec: {} },
      "stale-version",
      /version 1.*from 0/,
    ],
    [
      "a status for a missing node",
      [],
      { kind: "observe-node", nodeId: N1, status: sampleNode("n1").status },
      "not-found",
      /node n1/,
    ],
    ["the removal of a missing node", [], removeN1, "not-found", /node n1/],
    [
      "the removal of a manager",
      [createNode("n1", { spec: { Role: "manager" } })],
      removeN1,
      "failed-precondition",
      /demoted/,
    ],
    [
      "the removal of a demoted manager that is still a Raft member",
      [createNode("n1", { manager: { memberId: "1.1", address: "" } })],
      removeN1,
      "failed-precondition",
      /demoted/,
    ],
    [
      "a worker as Raft member",
      [createNode("n1")],
      { kind: "set-manager", nodeId: N1, manager: { memberId: "1.2", address: "" } },
      "failed-precondition",
      /promote/,
    ],
    ["a duplicate service id", [createService("s1")], createService("s1"), "already-exists", /s1/],
    [
      "the id of a service whose tasks are still there",
      [...WORLD, removeS1],
      createService("s1"),
      "already-exists",
      /s1/,
    ],
    [
      "a duplicate service name",
      [createService("s1")],
      { ...createService("s2"), service: sampleService("s1", { id: S2 }) } as Change,
      "name-conflict",
      /s1 already exists/,
    ],
    [
      "a service with the revision of another service",
      [],
      { ...createService("s1"), revision: sampleRevision("s2") } as Change,
      "failed-precondition",
      /revision/,
    ],
    [
      "a service with a revision other than the one it refers to",
      [],
      { ...createService("s1"), revision: sampleRevision("s1", 2) } as Change,
      "failed-precondition",
      /names its revision 1.*brings 2/,
    ],
    ["an update of a missing service", [], updateS1(), "not-found", /service s1/],
    [
      "an outdated version of a service",
      [createService("s1"), updateS1()],
      updateS1({ expectedVersion: 1 }),
      "stale-version",
      /update out of sequence.*version 2.*from 1/,
    ],
    [
      "a rename to a name in use",
      [createService("s1"), createService("s2")],
      updateS1({ frame: { Name: "s2" } }),
      "name-conflict",
      /s2/,
    ],
    [
      "an update to a missing revision",
      [createService("s1")],
      updateS1({ revision: 2 }),
      "failed-precondition",
      /no revision 2/,
    ],
    [
      "a new revision with an old number",
      [createService("s1")],
      updateS1({ newRevision: sampleRevision("s1", 1) }),
      "failed-precondition",
      /newest revision/,
    ],
    [
      "a new revision of another service",
      [createService("s1")],
      updateS1({ newRevision: sampleRevision("s2", 2) }),
      "failed-precondition",
      /s2/,
    ],
    [
      "a previous state without a revision",
      [createService("s1")],
      updateS1({ previous: { frame: {}, revision: 9 } }),
      "failed-precondition",
      /no revision 9/,
    ],
    ["the removal of a missing service", [], removeS1, "not-found", /service s1/],
    [
      "the removal of a missing revision",
      [createService("s1")],
      { kind: "remove-revision", serviceId: S1, number: 2 },
      "failed-precondition",
      /no revision 2/,
    ],
    [
      "the removal of the current revision",
      [createService("s1")],
      { kind: "remove-revision", serviceId: S1, number: 1 },
      "failed-precondition",
      /in use/,
    ],
    [
      "the removal of the revision to roll back to",
      [
        createService("s1"),
        updateS1({
          revision: 2,
          newRevision: sampleRevision("s1", 2),
          previous: { frame: {}, revision: 1 },
        }),
      ],
      { kind: "remove-revision", serviceId: S1, number: 1 },
      "failed-precondition",
      /in use/,
    ],
    [
      "the removal of a task's revision",
      [...WORLD, updateS1({ revision: 2, newRevision: sampleRevision("s1", 2) })],
      { kind: "remove-revision", serviceId: S1, number: 1 },
      "failed-precondition",
      /in use/,
    ],
    ["a duplicate task id", WORLD, createTask("t1", "s1"), "already-exists", /task t1/],
    ["a task of a missing service", [], createTask("t1", "s1"), "not-found", /service s1/],
    [
      "a task of a removed service",
      [...WORLD, removeS1],
      createTask("t2", "s1"),
      "not-found",
      /service s1/,
    ],
    [
      "a task of a missing revision",
      [createService("s1")],
      createTask("t1", "s1", { revision: 2 }),
      "failed-precondition",
      /no revision 2/,
    ],
    [
      "a task on a missing node",
      [createService("s1")],
      createTask("t1", "s1", { nodeId: N1 }),
      "not-found",
      /node n1/,
    ],
    [
      "a running task without a node",
      [createService("s1")],
      createTask("t1", "s1", { status: sampleStatus("running") }),
      "failed-precondition",
      /no node/,
    ],
    ["the assignment of a missing task", [createNode("n1")], assign, "not-found", /task t1/],
    [
      "the assignment to a missing node",
      [createService("s1"), createTask("t1", "s1")],
      assign,
      "not-found",
      /node n1/,
    ],
    ["a second assignment", PLACED, assign, "failed-precondition", /assigned/],
    [
      "the assignment of a task that is not pending yet",
      [
        createNode("n1"),
        createService("s1"),
        createTask("t1", "s1", { status: sampleStatus("new") }),
      ],
      assign,
      "failed-precondition",
      /is new/,
    ],
    [
      "the assignment of a task that should stop",
      [...WORLD, want("shutdown")],
      assign,
      "failed-precondition",
      /wanted shutdown/,
    ],
    [
      "the assignment of a node's task to another",
      [
        createNode("n1"),
        createNode("n2"),
        createService("s1"),
        createTask("t1", "s1", { nodeId: N2 }),
      ],
      assign,
      "failed-precondition",
      /on node n2/,
    ],
    ["a desired state for a missing task", [], want("shutdown"), "not-found", /task t1/],
    [
      "an earlier desired state",
      [...WORLD, want("shutdown")],
      want("running"),
      "failed-precondition",
      /wanted shutdown, which running cannot follow/,
    ],
    ["a status for a missing task", [], observe("running"), "not-found", /task t1/],
    [
      "an earlier observed state",
      [...PLACED, observe("running")],
      observe("starting"),
      "failed-precondition",
      /observed running, which starting cannot follow/,
    ],
    ["another terminal state", ENDED, observe("complete"), "failed-precondition", /failed/],
    [
      "another container of a task that ended",
      ENDED,
      observe("failed", { container: { containerId: "other", pid: 0 } }),
      "failed-precondition",
      /failed/,
    ],
    ["a running state without a node", WORLD, observe("running"), "failed-precondition", /no node/],
    ["the removal of a missing task", [], removeT1, "not-found", /task t1/],
    ["the removal of a running task", PLACED, removeT1, "failed-precondition", /before it has/],
  ];

  test.each(refused)("%s", (_name, before, change, code, message) => {
    const replica = replicaWith(before);
    const hash = replica.hash.digest();
    const applied = apply(replica, change);
    expect(applied).toMatchObject({ kind: "refused", sequence: before.length + 1 });
    expect(applied).toMatchObject({ refusal: { code, message: expect.stringMatching(message) } });
    expect(replica.hash.digest()).toBe(hash);
  });
});
