/**
 * Random events on a replicated service: invariants that always hold, and the state that it
 * converges to.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import {
  NO_TIMERS,
  reconcileService,
} from "../../manager/orchestration/orchestrator/core/reconcile-service.js";
import { groupBySlot, type Slot } from "../../manager/orchestration/orchestrator/core/slot.js";
import { FEATURES } from "../../node/features.js";
import type { ServiceId } from "../../shared/model/ids.js";
import { isTerminal, shouldRun } from "../../shared/model/task-state.js";
import { byTier } from "../setup/tier.js";
import { runCommand } from "./commands.js";
import { World } from "./world.js";

const RUNS = { numRuns: byTier({ gate: 20, release: 100 }) };

const NODES = ["n1", "n2", "n3", "n4"];

const node = fc.constantFrom(...NODES);
const time = fc.constantFrom("0s", "60ms", "130ms", "300ms", "1s", "6s", "40s");
/** `crash` and `missing` never run; `once` completes. */
const image = fc.constantFrom("v1", "v2", "v3", "crash", "missing", "once");

/** Events by users, hosts and managers. */
const event = fc.oneof(
  { weight: 6, arbitrary: time.map((t) => `wait ${t}`) },
  { weight: 3, arbitrary: fc.nat(7).map((slot) => `fail web.${slot + 1}`) },
  { weight: 2, arbitrary: fc.nat(7).map((replicas) => `scale web ${replicas}`) },
  { weight: 2, arbitrary: image.map((name) => `update web image=${name}`) },
  { weight: 1, arbitrary: fc.nat(3).map((n) => `update web parallelism=${n}`) },
  { weight: 2, arbitrary: node.map((id) => `down ${id}`) },
  { weight: 2, arbitrary: node.map((id) => `up ${id}`) },
  { weight: 1, arbitrary: node.map((id) => `drain ${id}`) },
  { weight: 1, arbitrary: node.map((id) => `pause ${id}`) },
  { weight: 2, arbitrary: node.map((id) => `activate ${id}`) },
  { weight: 1, arbitrary: fc.nat(3).map((limit) => `history ${limit}`) },
  { weight: 2, arbitrary: fc.constant("rebalance web") },
  { weight: 1, arbitrary: fc.constant("rebalancing when=on-return cool-down=1s parallelism=2") },
  { weight: 1, arbitrary: fc.constant("change-leader") },
  { weight: 2, arbitrary: fc.constant("lose-proposals") },
);

const story = fc.record({
  replicas: fc.integer({ min: 1, max: 6 }),
  delay: fc.constantFrom("0s", "200ms", "5s"),
  order: fc.constantFrom("stop-first", "start-first"),
  events: fc.array(event, { maxLength: 25 }),
});

interface Story {
  readonly replicas: number;
  readonly delay: string;
  readonly order: string;
  readonly events: readonly string[];
}

async function begin({ replicas, delay, order }: Story): Promise<World> {
  const world = await World.start("convergence");
  await runCommand(world, `nodes ${NODES.length}`);
  const options = `image=v1 replicas=${replicas} delay=${delay} order=${order}`;
  await runCommand(world, `create web ${options}`);
  return world;
}

/** Ignores `fail` for a slot without a running task. */
async function runEvent(world: World, command: string): Promise<void> {
  const [verb, slotName = ""] = command.split(" ");
  if (verb === "fail" && !world.runsAt(slotName)) return;
  await runCommand(world, command);
}

function slotsOf(world: World): Slot[] {
  return groupBySlot(world.view.tasksOfService(world.service("web").id));
}

test("a slot never has more active tasks than its update order allows", async () => {
  await fc.assert(
    fc.property(story, async (story) => {
      const world = await begin(story);
      // A rebalance is start-first, regardless of the service's order.
      const events = story.events.filter((each) => !each.startsWith("rebalanc"));
      const allowed = story.order === "start-first" ? 2 : 1;
      let most = 0;
      world.store.watch(() => {
        for (const { active } of slotsOf(world)) {
          // A stop-first successor is only prepared beside the task that it replaces.
          const [old, next] = active;
          const isPreparing = next?.desired === "ready" && next.replaces === old?.id;
          most = Math.max(most, isPreparing ? active.length - 1 : active.length);
        }
      });
      for (const command of events) await runEvent(world, command);
      await world.stop();
      expect(most).toBeLessThanOrEqual(allowed);
    }),
    RUNS,
  );
});

test("stop-first, a slot never runs twice on reachable nodes", async () => {
  await fc.assert(
    fc.property(story, async (story) => {
      const world = await begin({ ...story, order: "stop-first" });
      const twice: string[] = [];
      world.store.watch(() => {
        for (const { key, active, past, removing } of slotsOf(world)) {
          const running = [...active, ...past, ...removing].filter(
            ({ status, nodeId }) =>
              status.state === "running" && !world.hosts.isDisconnected(nodeId),
          );
          if (running.length > 1) twice.push(`web.${key}`);
        }
      });
      // A node that returns may still run old tasks: they are stopped shortly after.
      for (const command of story.events.filter((each) => !/^(up|rebalanc)/.test(each))) {
        await runEvent(world, command);
      }
      await world.stop();
      expect(twice).toEqual([]);
    }),
    RUNS,
  );
});

test("after the faults every service converges to its replica count and stays there", async () => {
  await fc.assert(
    fc.property(story, async (story) => {
      const world = await begin(story);
      for (const command of story.events) await runEvent(world, command);
      for (const id of NODES) {
        await runCommand(world, `up ${id}`);
        await runCommand(world, `activate ${id}`);
      }
      await runCommand(world, "update web image=healthy");
      await world.wait(20 * 60_000);
      expectConverged(world);
      const { sequence } = world.view;
      await world.changeLeader();
      await world.wait(60_000);
      expect(world.view.sequence).toBe(sequence);
      expect(replan(world, world.service("web").id)).toEqual([]);
      await world.stop();
    }),
    RUNS,
  );
});

test("a removed service leaves no tasks once its nodes are back", async () => {
  await fc.assert(
    fc.property(story, async (story) => {
      const world = await begin(story);
      for (const command of story.events) await runEvent(world, command);
      await runCommand(world, "remove web");
      for (const id of NODES) await runCommand(world, `up ${id}`);
      await world.wait(60_000);
      expect(world.view.taskCount()).toBe(0);
      expect(world.view.servicesWithTasks()).toEqual([]);
      await world.stop();
    }),
    { numRuns: byTier({ gate: 10, release: 50 }) },
  );
});

test("an update never takes down more slots than its parallelism, and none with start-first", async () => {
  const update = fc.record({
    replicas: fc.integer({ min: 1, max: 8 }),
    parallelism: fc.integer({ min: 1, max: 3 }),
    order: fc.constantFrom("stop-first", "start-first"),
    delay: fc.constantFrom("0s", "1s"),
    template: fc.constantFrom("v2", "crash", "missing"),
    leaderChangesAt: fc.constantFrom("100ms", "1s", "10s"),
  });
  await fc.assert(
    fc.property(update, async (update) => {
      const { replicas, parallelism, order, template } = update;
      const world = await begin({ replicas, delay: "1s", order, events: [] });
      await world.wait(2_000);
      const allowed = order === "start-first" && template === "missing" ? 0 : parallelism;
      let most = 0;
      world.store.watch(() => {
        const down = slotsOf(world).filter((slot) => !isUp(slot));
        most = Math.max(most, down.length);
      });
      const options = `parallelism=${parallelism} update-delay=${update.delay}`;
      await runCommand(world, `update web image=${template} ${options}`);
      await runCommand(world, `wait ${update.leaderChangesAt}`);
      await world.changeLeader();
      await world.wait(30_000);
      await world.stop();
      // The image starts, so the update continues, and then fails everywhere.
      if (template === "crash") return;
      expect(most).toBeLessThanOrEqual(allowed);
      if (template === "v2" && order === "start-first") expect(most).toBe(0);
    }),
    RUNS,
  );
});

function isUp(slot: Slot): boolean {
  return slot.active.some((task) => task.status.state === "running");
}

function expectConverged(world: World): void {
  const service = world.service("web");
  const wanted = world.view.tasksOfService(service.id).filter((task) => shouldRun(task.desired));
  expect(wanted.map((task) => task.status.state)).toEqual(wanted.map(() => "running"));
  expect(wanted.map((task) => task.revision)).toEqual(wanted.map(() => service.revision));
  expect(new Set(wanted.map((task) => task.slot)).size).toBe(wanted.length);
  expect(wanted).toHaveLength(service.frame.Mode?.Replicated?.Replicas ?? -1);
  const others = world.view
    .tasksOfService(service.id)
    .filter((task) => !shouldRun(task.desired) && !isTerminal(task.status.state));
  expect(others).toEqual([]);
}

function replan(world: World, serviceId: ServiceId) {
  return reconcileService(world.view, serviceId, FEATURES, { nowMs: 0, atMs: 0 }, NO_TIMERS)
    .actions;
}
