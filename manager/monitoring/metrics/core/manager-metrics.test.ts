import { expect, test } from "vitest";

import type { RaftReport } from "../../../../shared/docker-api/raft-report.js";
import type { Metric } from "../../../../shared/metrics/core/metric.js";
import { ManualClock } from "../../../../shared/ports/manual-clock.js";
import { sampleNode, sampleService, sampleTask } from "../../../../test/samples/objects.js";
import { FeatureMemory } from "../../../leader/core/feature-memory.js";
import { createMemoryStore } from "../../../store/memory-store.js";
import { clusterMetrics } from "./cluster-metrics.js";
import { raftMetrics } from "./raft-metrics.js";

/** The samples of one metric: values by their labels. */
function samplesOf(metrics: readonly Metric[], name: string): Readonly<Record<string, number>> {
  const samples = metrics.find((metric) => metric.name === name)?.samples ?? [];
  return Object.fromEntries(
    samples.map(({ labels = {}, value }) => [Object.values(labels).join(" "), value]),
  );
}

const MEMBER = { nodeId: "", address: "", role: "follower", reachability: "reachable" } as const;
const REPORT: RaftReport = {
  memberId: "1.0",
  role: "leader",
  term: 3,
  committedIndex: 90,
  appliedIndex: 90,
  lastIndex: 100,
  log: { firstIndex: 1, bytes: 4_096 },
  members: [
    { ...MEMBER, memberId: "1.0", hostname: "a", role: "leader", match: 100 },
    { ...MEMBER, memberId: "1.1", hostname: "b", match: 95 },
    { ...MEMBER, memberId: "1.2", hostname: "b", match: 0, reachability: "unreachable" },
  ],
};

test("a leader reports the other managers, also those of the same name", () => {
  const metrics = raftMetrics(REPORT);
  expect(samplesOf(metrics, "skep_raft_follower_lag_entries")).toEqual({
    "b 1.1": 5,
    "b 1.2": 100,
  });
  expect(samplesOf(metrics, "skep_raft_member_reachable")).toEqual({ "b 1.1": 1, "b 1.2": 0 });
  expect(samplesOf(metrics, "skep_raft_has_leader")).toEqual({ "": 1 });
});

test("a follower without a leader reports neither lag nor leader", () => {
  const members = REPORT.members.map(({ match: _, ...member }) => ({ ...member, ...MEMBER }));
  const metrics = raftMetrics({ ...REPORT, role: "follower", members });
  expect(samplesOf(metrics, "skep_raft_follower_lag_entries")).toEqual({});
  expect(samplesOf(metrics, "skep_raft_has_leader")).toEqual({ "": 0 });
});

test("services are reported with their tasks", async () => {
  const { store } = createMemoryStore({ clock: new ManualClock() });
  const { service, revision } = sampleService();
  await store.update((tx) => {
    tx.apply({ kind: "create-node", node: sampleNode() });
    tx.apply({ kind: "create-service", service, revision });
    tx.apply({ kind: "create-task", task: sampleTask({ id: "t1", state: "pending" }) });
  });
  const view = store.committed;
  const metrics = clusterMetrics({
    view,
    sessions: 1,
    memory: new FeatureMemory(),
    waiting: new Map([["resources", 1]]),
  });
  const name = service.frame.Name ?? "";
  expect(samplesOf(metrics, "skep_service_tasks_running")).toEqual({ [name]: 0 });
  expect(samplesOf(metrics, "skep_service_tasks_desired")[name]).toBeGreaterThan(0);
  expect(samplesOf(metrics, "skep_scheduler_pending_tasks")).toEqual({ resources: 1 });
  expect(samplesOf(metrics, "skep_tasks")["pending"]).toBe(1);
});

test("a task on a node that is down counts as lost, and not as running", async () => {
  const { store } = createMemoryStore({ clock: new ManualClock() });
  const { service, revision } = sampleService();
  await store.update((tx) => {
    tx.apply({ kind: "create-service", service, revision });
    for (const state of ["ready", "down"] as const) {
      const node = sampleNode({ id: state });
      tx.apply({ kind: "create-node", node: { ...node, status: { ...node.status, state } } });
      const task = { ...sampleTask({ id: `on-${state}`, state: "running" }), nodeId: node.id };
      tx.apply({ kind: "create-task", task });
    }
  });
  const metrics = clusterMetrics({
    view: store.committed,
    sessions: 1,
    memory: new FeatureMemory(),
    waiting: new Map(),
  });
  expect(samplesOf(metrics, "skep_tasks")).toMatchObject({ running: 1, lost: 1 });
});

test("a task that is not ready counts by its reason, and not as running", async () => {
  const { store } = createMemoryStore({ clock: new ManualClock() });
  const node = sampleNode();
  const task = sampleTask({ node: node.id, state: "running" });
  const status = { ...task.status, notReady: { reason: "other-port", isOverdue: false } } as const;
  await store.update((tx) => {
    tx.apply({ kind: "create-service", ...sampleService() });
    tx.apply({ kind: "create-node", node });
    tx.apply({ kind: "create-task", task: { ...task, status } });
  });
  const metrics = clusterMetrics({
    view: store.committed,
    sessions: 1,
    memory: new FeatureMemory(),
    waiting: new Map(),
  });
  expect(samplesOf(metrics, "skep_service_tasks_running")).toEqual({ web: 0 });
  expect(metrics.find(({ name }) => name === "skep_service_tasks_not_ready")?.samples).toEqual([
    { value: 1, labels: { service: "web", reason: "other-port" } },
  ]);
});

test("without a manager every metric keeps its description", () => {
  for (const metrics of [raftMetrics(undefined), clusterMetrics(undefined)]) {
    expect(metrics.length).toBeGreaterThan(0);
    for (const { help, name, samples } of metrics) {
      expect(samples).toEqual([]);
      expect(`${name}: ${help}`).toMatch(/^skep_\w+: .+\.$/);
    }
  }
});
