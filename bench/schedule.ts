/**
 * Scheduling speed with the cluster sizes of SwarmKit's scheduler benchmark: from the start of the
 * scheduler to the last assignment committed in the store, with an in-memory log as in SwarmKit's.
 *
 * To be faster, arrays could replace maps, whose lookups take 16 %. Garbage collection takes over
 * 10 %.
 */
import { runLoops } from "../manager/leader/loops/control-loop.js";
import { Scheduler } from "../manager/scheduling/scheduler.js";
import type { Change } from "../manager/store/core/change.js";
import { createMemoryStore } from "../manager/store/memory-store.js";
import type { StoreAccess } from "../manager/store/store-access.js";
import type { TaskSpec } from "../shared/docker-api/task-spec.js";
import { assert } from "../shared/errors/assert.js";
import type { NodeId, ServiceId, TaskId } from "../shared/model/ids.js";
import type { Node } from "../shared/model/node.js";
import { revisionHash } from "../shared/model/revision.js";
import type { Task } from "../shared/model/task.js";
import { silentLogger } from "../shared/ports/logger.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { type Figure, median, type Progress, type Report } from "./report.js";

interface Shape {
  readonly name: string;
  readonly nodes: number;
  readonly tasks: number;
  readonly constraints: "none" | "half of the nodes";
  /** The name of the shape with a tenth of the tasks, which should take a tenth of the time. */
  readonly tenth?: string;
}

const SHAPES: readonly Shape[] = [
  {
    name: "1kx10k",
    nodes: 1_000,
    tasks: 10_000,
    constraints: "none",
  },
  {
    name: "1kx100k",
    nodes: 1_000,
    tasks: 100_000,
    constraints: "none",
    tenth: "1kx10k",
  },
  {
    name: "5kx100k_constraints",
    nodes: 5_000,
    tasks: 100_000,
    constraints: "half of the nodes",
  },
];

/** The median counts, after one warm-up run. */
const RUNS = 3;
/** Objects per command while the store is filled, which is not measured. */
const FILL_BATCH = 500;

/** One service per task, or one service for all tasks. */
type Kind = "one-off" | "service";

export async function benchSchedule(progress: Progress): Promise<Report> {
  const figures: Figure[] = [];
  for (const shape of SHAPES) {
    for (const kind of ["one-off", "service"] as const) {
      const timesMs: number[] = [];
      for (let run = 0; run <= RUNS; run++) {
        const tookMs = await scheduleOnce(shape, kind);
        if (run > 0) timesMs.push(tookMs);
      }
      const ending = kind === "service" ? "_service_ms" : "_ms";
      const peers = figures
        .filter(({ name }) => name === `${shape.tenth}${ending}`)
        .map(({ name, value }) => ({ name, value, target: 10 }));
      figures.push({ name: shape.name + ending, value: median(timesMs), unit: "ms", peers });
      progress(`${shape.name}, ${kind}: ${timesMs.map((ms) => ms.toFixed(0)).join(", ")} ms`);
    }
  }
  return { bench: "schedule", figures };
}

async function scheduleOnce(shape: Shape, kind: Kind): Promise<number> {
  const { store } = createMemoryStore({ clock: systemClock });
  await fill(store, shape, kind);
  const stop = new AbortController();
  const context = { store, clock: systemClock, logger: silentLogger };
  const scheduler = new Scheduler(context);
  const startMs = performance.now();
  const allAssigned = untilAssigned(store, shape.tasks);
  const running = runLoops([scheduler], context, stop.signal);
  await allAssigned;
  const tookMs = performance.now() - startMs;
  stop.abort();
  await running;
  checkSpread(store, shape);
  return tookMs;
}

function untilAssigned(store: StoreAccess, tasks: number): Promise<void> {
  return new Promise((resolve) => {
    let assigned = 0;
    const watch = store.watch(({ events }) => {
      for (const event of events) if (event.type === "task" && event.after?.nodeId) assigned++;
      if (assigned < tasks) return;
      watch.close();
      resolve();
    });
  });
}

/** Verifies that the tasks are spread evenly over all eligible nodes. */
function checkSpread(store: StoreAccess, shape: Shape): void {
  const accepting = store.committed.nodes().filter((node) => accepts(node, shape));
  const counts = accepting.map((node) => store.committed.tasksOfNode(node.id).length);
  const sum = counts.reduce((a, b) => a + b, 0);
  assert(sum === shape.tasks, `${sum} of ${shape.tasks} tasks are on nodes that accept them`);
  assert(Math.max(...counts) - Math.min(...counts) <= 1, "the tasks are spread unevenly");
}

function accepts(node: Node, shape: Shape): boolean {
  return shape.constraints === "none" || node.spec.Labels?.["disk"] === "ssd";
}

async function fill(store: StoreAccess, shape: Shape, kind: Kind): Promise<void> {
  await inBatches(store, shape.nodes, (i) => [{ kind: "create-node", node: benchNode(i) }]);
  const services = kind === "service" ? 1 : shape.tasks;
  await inBatches(store, services, (i) => [createService(i, shape)]);
  await inBatches(store, shape.tasks, (i) => [
    { kind: "create-task", task: benchTask(i, kind === "service" ? 0 : i) },
  ]);
}

async function inBatches(
  store: StoreAccess,
  count: number,
  changesOf: (i: number) => readonly Change[],
): Promise<void> {
  for (let start = 0; start < count; start += FILL_BATCH) {
    await store.update((tx) => {
      for (let i = start; i < Math.min(count, start + FILL_BATCH); i++)
        changesOf(i).forEach(tx.apply.bind(tx));
    });
  }
}

function benchNode(i: number): Node {
  return {
    id: idOf<NodeId>("n", i),
    version: 0,
    createdAtMs: 0,
    updatedAtMs: 0,
    spec: { Role: "worker", Availability: "active", Labels: { disk: i % 2 === 0 ? "ssd" : "hdd" } },
    description: {
      Hostname: `host${i}`,
      Platform: { OS: "linux", Architecture: "x86_64" },
      Resources: { NanoCPUs: 64e9, MemoryBytes: 256 * 2 ** 30 },
    },
    status: { state: "ready", message: "", address: "10.0.0.1" },
  };
}

function createService(i: number, shape: Shape): Change {
  const id = idOf<ServiceId>("s", i);
  const template: TaskSpec = {
    ContainerSpec: { Image: "skep/busybox:1" },
    ...(shape.constraints === "none"
      ? {}
      : { Placement: { Constraints: ["node.labels.disk==ssd"] } }),
  };
  const frame = { Name: `service${i}`, Mode: { Replicated: { Replicas: 1 } } };
  return {
    kind: "create-service",
    service: { id, version: 0, createdAtMs: 0, updatedAtMs: 0, frame, revision: 1 },
    revision: { serviceId: id, number: 1, createdAtMs: 0, template, hash: revisionHash(template) },
  };
}

function benchTask(i: number, service: number): Task {
  return {
    id: idOf<TaskId>("t", i),
    version: 0,
    createdAtMs: 0,
    updatedAtMs: 0,
    serviceId: idOf<ServiceId>("s", service),
    revision: 1,
    slot: i + 1,
    desired: "running",
    status: { state: "pending", atMs: 0, message: "pending task scheduling" },
  };
}

/** 25 characters like real ids, because their length affects the speed. */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the kind is named at the call
function idOf<Id extends string>(kind: string, i: number): Id {
  return (kind + i.toString(36).padStart(24, "0")) as Id;
}
