import { expect, test } from "vitest";

import { MINUTE_MS } from "../../../../shared/core/time.js";
import type { UpdateState } from "../../../../shared/docker-api/service-spec.js";
import type { Service } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import type { ObservedState } from "../../../../shared/model/task-state.js";
import { ManualClock } from "../../../../shared/ports/manual-clock.js";
import {
  createNode,
  createTask,
  sampleNode,
  sampleRevision,
  sampleService,
  sampleStatus,
  sampleTask,
} from "../../../../test/store/samples.js";
import { change, newStore } from "../../../../test/store/writes.js";
import type { ClusterEvent } from "../../../monitoring/events/core/cluster-event.js";
import type { StoreView } from "../../../store/core/view.js";
import { notificationOf } from "./notification.js";
import { stalledDeployment } from "./stalled-deployment.js";

const WEB = sampleService("web");
const JOB = { frame: { Name: "web", Mode: { ReplicatedJob: {} } } };

/** The service allows one restart. */
async function viewOf(changes: Partial<Service>, ...tasks: Partial<Task>[]): Promise<StoreView> {
  const { store } = newStore();
  const revision = { ...sampleRevision("web"), template: { RestartPolicy: { MaxAttempts: 1 } } };
  const service = { ...WEB, ...changes };
  await change(store, createNode("n1"), { kind: "create-service", service, revision });
  for (const [i, task] of tasks.entries()) await change(store, createTask(`t${i}`, "web", task));
  return store.committed;
}

function taskIn(state: ObservedState, changes: Partial<Task> = {}): Partial<Task> {
  return { nodeId: sampleNode("n1").id, status: sampleStatus(state), ...changes };
}

function messageOf(what: string, id: string, attributes: object, view: StoreView) {
  const [type, action] = what.split(" ");
  const event = { type, action, id, attributes: { name: "web", ...attributes }, atMs: 0 };
  return notificationOf(event as ClusterEvent, view)?.message;
}

test.each([
  ["node update", { "state.new": "down", message: "gone" }, "Node web is down: gone"],
  ["node update", { "state.old": "down", "state.new": "ready" }, "Node web is up again"],
  ["node update", { "state.old": "disconnected", "state.new": "ready" }, undefined],
  ["job failed", { message: "timed\nout" }, "Job web failed: timed out"],
  ["job failed", { message: "x".repeat(600) }, `Job web failed: ${"x".repeat(483)}…`],
  ["job completed", {}, undefined],
  ["backup failed", { operation: "verify", message: "no" }, "The verification of web failed: no"],
  ["certificate expiring", { expires: "noon" }, "The certificate of web expires at noon"],
  ["certificate issued", { expires: "noon" }, undefined],
])("the event %s, case %#", async (what, attributes, expected) => {
  expect(messageOf(what, "id", attributes, await viewOf({}))).toBe(expected);
});

test.each<[UpdateState, string, boolean]>([
  ["paused", "update paused", true],
  ["rollback_paused", "rollback paused", true],
  ["rollback_started", "update rolled back", true],
  ["rollback_started", "canaries aborted: 30 of 30 requests failed", true],
  ["rollback_started", "canaries aborted by a user", false],
  ["rollback_started", "manually requested rollback", false],
  ["rollback_completed", "rollback completed", false],
  ["completed", "update completed", false],
])("an update that is %s with %j has failed: %s", async (state, message, hasFailed) => {
  const view = await viewOf({ update: { state, message, startedAtMs: 0 } });
  expect(messageOf("service update", WEB.id, { "updatestate.new": state, message }, view)).toBe(
    hasFailed ? `The deployment of web failed: ${message}` : undefined,
  );
  expect(messageOf("service update", WEB.id, { "replicas.new": "2" }, view)).toBeUndefined();
});

test.each<[string, Partial<Service>, Partial<Task>, string | undefined]>([
  ["the last attempt of a job", JOB, { restartsAtMs: [1] }, "Job web failed: is failed"],
  ["a task of a scheduled run", JOB, { restartsAtMs: [1], run: 1 }, undefined],
  ["an earlier attempt", JOB, {}, undefined],
  ["a task that was being stopped", JOB, { restartsAtMs: [1], desired: "shutdown" }, undefined],
  ["a task of another service", {}, { restartsAtMs: [1] }, undefined],
])("the failure of %s", async (_, service, task, expected) => {
  const view = await viewOf(service, taskIn("failed", task));
  expect(messageOf("task failed", sampleTask("t0", "web").id, {}, view)).toBe(expected);
});

const FAILED = taskIn("failed", { desired: "shutdown" });
const PAUSED = { update: { state: "paused", message: "", startedAtMs: 0 } } as const;

test.each<[string, Partial<Service>, Partial<Task>[], minutes: number, isStalled: boolean]>([
  ["a slow pull", {}, [taskIn("preparing")], 2, false],
  ["a task that waits for its restart", {}, [FAILED, taskIn("ready")], 2, true],
  ["a task that runs just after a failure", {}, [FAILED, taskIn("running")], 0.5, true],
  ["a task that has recovered", {}, [FAILED, taskIn("running")], 2, false],
  ["a failure from before the deployment", {}, [FAILED, taskIn("ready")], 60, false],
  ["a task that is not restarted", {}, [FAILED], 2, true],
  ["a paused update, which was reported", PAUSED, [FAILED], 2, false],
  ["a job that keeps trying", JOB, [FAILED, taskIn("ready")], 2, true],
  ["a job that has given up, which was reported", JOB, [FAILED], 2, false],
  ["a scheduled run that has failed", {}, [{ ...FAILED, run: 1 }], 2, false],
  ["a job that has completed", JOB, [FAILED, taskIn("complete")], 0.5, false],
])("a deployment with %s", async (_, service, tasks, minutes, isStalled) => {
  const view = await viewOf(service, ...tasks);
  const wallMs = new ManualClock().wallMs() + minutes * MINUTE_MS;
  expect(stalledDeployment({ ...WEB, ...service }, view, wallMs)?.message).toBe(
    isStalled ? "The deployment of web failed, because its tasks fail: is failed" : undefined,
  );
});

test("a task that a power cut has ended is no failed deployment", async () => {
  const status = sampleStatus("failed", { endedUnobserved: true });
  const view = await viewOf({}, taskIn("failed", { status }));
  expect(stalledDeployment(WEB, view, view.tasks()[0]!.updatedAtMs)).toBeUndefined();
});
