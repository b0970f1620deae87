/** A dry run terminates for any clock reading, and reports when it was truncated. */
import { expect, test } from "vitest";

import { FEATURES } from "../../../../node/features.js";
import { completeServiceSpec } from "../../../../shared/docker-api/defaults.js";
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import { ManualClock } from "../../../../shared/ports/manual-clock.js";
import {
  sampleCluster,
  sampleNode,
  sampleService,
  sampleTask,
} from "../../../../test/samples/objects.js";
import type { Change } from "../../../store/core/change.js";
import { createMemoryStore } from "../../../store/memory-store.js";
import { NO_OBSERVATIONS } from "../../orchestrator/core/leader-observations.js";
import { dryRun, type DryRunResult } from "./dry-run.js";
import { SimulatedState } from "./simulated-state.js";

const WEB = "service" as ServiceId;
const NODE = "n1" as NodeId;

interface Options {
  readonly running?: number;
  readonly replicas?: number;
  /** Monotonic clock readings, mostly fractional. */
  readonly nowMs?: number;
  readonly nodeState?: "ready" | "down";
}

/** A service on one node with all tasks at an old revision. */
async function dryRunUpdate(options: Options): Promise<DryRunResult> {
  const { running = 0, replicas = running, nowMs = 0 } = options;
  const { store } = createMemoryStore({ clock: new ManualClock() });
  const { TaskTemplate: template, ...frame } = completeServiceSpec({
    Name: "web",
    Mode: { Replicated: { Replicas: replicas } },
    UpdateConfig: { Parallelism: 1, Delay: 1e9, Monitor: 0 },
  });
  const { service, revision } = sampleService({ template });
  const changes: Change[] = [
    { kind: "create-cluster", cluster: sampleCluster() },
    { kind: "create-node", node: sampleNode({ id: NODE, state: options.nodeState ?? "ready" }) },
    { kind: "create-service", service: { ...service, frame }, revision },
  ];
  for (let slot = 1; slot <= running; slot++) {
    const task = sampleTask({ id: `task${slot}`, slot, state: "running", node: NODE });
    changes.push({ kind: "create-task", task });
  }
  const forced = { ...template, ForceUpdate: 1 };
  const newRevision = { ...revision, number: 2, template: forced, hash: "another" };
  changes.push({ kind: "update-service", serviceId: WEB, frame, revision: 2, newRevision });
  for (const change of changes) await store.update((tx) => tx.apply(change));
  const simulation = new SimulatedState(store.fork(), { nowMs, atMs: 1e12 }, FEATURES);
  return dryRun(simulation, WEB, NO_OBSERVATIONS);
}

test.each([0, 1234.1, 70_617.123_456_789, 2 ** 40 + 0.3])(
  "an update completes with the clock at %d ms",
  async (nowMs) => {
    const { steps, outlook } = await dryRunUpdate({ running: 4, nowMs });
    expect(outlook).toBe("rest");
    expect(steps.map(({ afterMs }) => afterMs)).toEqual([0, 1_000, 2_000, 3_000, 8_000]);
    expect(steps.at(-1)?.actions).toEqual([{ kind: "update", reason: "update completed" }]);
  },
);

test("the replacement of a task on a node that is down waits for a node", async () => {
  const { steps, outlook } = await dryRunUpdate({ running: 1, nodeState: "down" });
  expect(outlook).toBe("waiting");
  expect(steps.flatMap(({ actions }) => actions)).toMatchObject([
    { kind: "update" },
    { kind: "replace", fromNodeId: NODE, order: "stop-first" },
  ]);
});

test("a plan that is too long is truncated", async () => {
  const { steps, outlook } = await dryRunUpdate({ running: 800 });
  expect(outlook).toBe("more");
  expect(steps.length).toBeGreaterThan(5);
  expect(steps.length).toBeLessThan(100);
});

test("a service without tasks has no steps", async () => {
  expect(await dryRunUpdate({ replicas: 0 })).toEqual({ steps: [], outlook: "rest" });
});
