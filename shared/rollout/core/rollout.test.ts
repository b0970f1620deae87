import { describe, expect, test } from "vitest";

import type { Service } from "../../docker-api/service-spec.js";
import type { Task } from "../../docker-api/task.js";
import { failCrashingServices, justDeployed, observed, type ServiceState } from "./rollout.js";

function taskOf(state: string, second = 1): Task {
  const CreatedAt = `2026-01-01T00:00:0${second}Z`;
  const DesiredState = ["ready", "running"].includes(state) ? state : "shutdown";
  return { ID: `t${second}`, Slot: 1, CreatedAt, DesiredState, Status: { State: state } } as Task;
}

/** The state after seeing `tasks` at once and again ten seconds later. */
function stateWith(policy: string, ...tasks: Task[]): ServiceState {
  const [Condition, attempts = 0] = policy.split(":");
  const service = {
    ID: "s",
    Version: { Index: 1 },
    Spec: {
      Name: "migrate",
      Mode: { Replicated: { Replicas: 1 } },
      TaskTemplate: { RestartPolicy: { Condition, MaxAttempts: Number(attempts) } },
    },
  } as Service;
  const observation = { service, tasks, liveNodes: new Set<string>() };
  return observed(observed(justDeployed(undefined), observation, 0), observation, 10_000);
}

describe("a service whose tasks end by themselves", () => {
  test.each([
    ["none", [taskOf("complete")], "converged"],
    ["on-failure", [taskOf("complete")], "converged"],
    ["any", [taskOf("complete"), taskOf("ready", 2)], "deployed"],
    ["any", [taskOf("complete")], "converged"],
    ["none", [taskOf("failed")], "failed"],
    ["none", [taskOf("rejected")], "failed"],
    ["on-failure", [taskOf("failed")], "deployed"],
    ["on-failure:1", [taskOf("failed")], "deployed"],
    ["on-failure:1", [taskOf("failed"), taskOf("failed", 2)], "failed"],
    ["on-failure", [taskOf("failed"), taskOf("complete", 2)], "converged"],
    ["none", [taskOf("complete"), taskOf("failed", 2)], "failed"],
  ] as const)("with restart condition %s: %j", (condition, tasks, kind) => {
    expect(stateWith(condition, ...tasks)).toMatchObject({ kind });
  });

  test.each([
    [true, { reason: expect.stringContaining('write restart: "no"') as string }],
    [false, { kind: "deployed" }],
  ] as const)("that completes again and again, long-running: %s", (isLongRunning, expected) => {
    const service = {
      ID: "s",
      Version: { Index: 1 },
      Spec: { Mode: { Replicated: { Replicas: 1 } } },
    } as Service;
    const tasks = [...[1, 2, 3].map((second) => taskOf("complete", second)), taskOf("ready", 4)];
    const state = observed(
      justDeployed(undefined, { isLongRunning }),
      { service, tasks, liveNodes: new Set() },
      0,
    );
    expect(failCrashingServices(new Map([["seed", state]])).get("seed")).toMatchObject(expected);
  });

  test("fails with the whole error", () => {
    const Status = { State: "rejected", Err: "long ".repeat(40) + "cause" };
    expect(stateWith("none", { ...taskOf("rejected"), Status } as Task)).toMatchObject({
      reason: expect.stringMatching(/cause$/),
    });
  });

  test("lets others start that wait for its completion, also after it ran for long", () => {
    const running = stateWith("any", taskOf("running"));
    expect(running).toMatchObject({ kind: "converged" });
    expect(running).not.toMatchObject({
      met: expect.arrayContaining(["service_completed_successfully"]),
    });
  });
});

test("a rollback that has ended still says why", () => {
  const Spec = { Name: "api", Mode: { Replicated: { Replicas: 1 } } };
  const seen = (state: string, tasks: Task[]): Parameters<typeof observed>[1] => ({
    service: { ID: "s", Version: { Index: 1 }, Spec, UpdateStatus: { State: state } } as Service,
    tasks,
    liveNodes: new Set(),
  });
  const failed = { ...taskOf("failed"), Status: { State: "failed", Err: "exit code 1" } } as Task;
  const during = observed(justDeployed(undefined), seen("updating", [failed]), 0);
  const rolledBack = seen("rollback_completed", [taskOf("running")]);
  const after = observed(observed(during, rolledBack, 1000), rolledBack, 10_000);
  expect(after).toMatchObject({ kind: "failed", reason: expect.stringMatching(/: exit code 1$/) });
});

describe("a service that the deployment leaves alone", () => {
  const CHANGED = "2026-01-01T00:00:10Z";
  const service = {
    ID: "s",
    Version: { Index: 1 },
    CreatedAt: "2026-01-01T00:00:00Z",
    Spec: { Name: "web", Mode: { Replicated: { Replicas: 1 } } },
  } as Service;

  test.each<[string, Partial<Service>, number | undefined, number]>([
    ["is not monitored again", {}, 60_000, 0],
    ["is monitored for the rest of the period if its task is young", {}, 2_000, 3_000],
    ["is monitored while it is updated", { UpdateStatus: { State: "updating" } }, 60_000, 5_000],
    ["is monitored if the daemon does not tell its time", {}, undefined, 5_000],
    ["is monitored if someone else has changed it", { Version: { Index: 2 } }, 60_000, 5_000],
  ])("%s", (_what, now, ageMs, convergesAtMs) => {
    const tasks = [{ ...taskOf("running"), UpdatedAt: CHANGED }];
    const observation = { service: { ...service, ...now }, tasks, liveNodes: new Set<string>() };
    const first = observed(
      justDeployed(service),
      observation,
      0,
      ageMs && Date.parse(CHANGED) + ageMs,
    );
    const kindAt = (atMs: number): string =>
      (atMs === 0 ? first : observed(first, observation, atMs)).kind;
    const times = [0, 2_999, 3_000, 4_999, 5_000];
    expect(times.find((atMs) => kindAt(atMs) === "converged")).toBe(convergesAtMs);
  });
});
