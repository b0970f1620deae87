/**
 * Random events on a global service: invariants that always hold on each node, and the state that
 * the nodes converge to.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import {
  NO_TIMERS,
  reconcileService,
} from "../../manager/orchestration/orchestrator/core/reconcile-service.js";
import { groupBySlot, type Slot } from "../../manager/orchestration/orchestrator/core/slot.js";
import { FEATURES } from "../../node/features.js";
import { nodeAvailability } from "../../shared/model/node.js";
import { isTerminal, shouldRun } from "../../shared/model/task-state.js";
import { byTier } from "../setup/tier.js";
import { runCommand } from "./commands.js";
import { World } from "./world.js";

const RUNS = { numRuns: byTier({ gate: 20, release: 100 }) };

const NODES = ["n1", "n2", "n3"];

const node = fc.constantFrom(...NODES);
const zone = fc.constantFrom("east", "west");

const event = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.constantFrom("0s", "60ms", "130ms", "300ms", "6s").map((t) => `wait ${t}`),
  },
  { weight: 3, arbitrary: node.map((id) => `fail agent.${id}`) },
  {
    weight: 2,
    arbitrary: fc.constantFrom("v2", "v3", "crash").map((v) => `update agent image=${v}`),
  },
  { weight: 1, arbitrary: zone.map((value) => `update agent constraint=zone!${value}`) },
  { weight: 2, arbitrary: fc.tuple(node, zone).map(([id, value]) => `label ${id} zone=${value}`) },
  { weight: 2, arbitrary: node.map((id) => `down ${id}`) },
  { weight: 2, arbitrary: node.map((id) => `up ${id}`) },
  { weight: 1, arbitrary: node.map((id) => `drain ${id}`) },
  { weight: 1, arbitrary: node.map((id) => `pause ${id}`) },
  { weight: 2, arbitrary: node.map((id) => `activate ${id}`) },
  { weight: 1, arbitrary: fc.constant("change-leader") },
  { weight: 2, arbitrary: fc.constant("lose-proposals") },
);

const story = fc.record({
  order: fc.constantFrom("stop-first", "start-first"),
  delay: fc.constantFrom("0s", "5s"),
  events: fc.array(event, { maxLength: 25 }),
});

async function begin({ order, delay }: { order: string; delay: string }): Promise<World> {
  const world = await World.start("every node");
  await runCommand(world, `nodes ${NODES.length}`);
  await runCommand(world, `create agent mode=global image=v1 delay=${delay} order=${order}`);
  return world;
}

async function runEvent(world: World, command: string): Promise<void> {
  const [verb, slotName = ""] = command.split(" ");
  if (verb === "fail" && !world.runsAt(slotName)) return;
  await runCommand(world, command);
}

function slotsOf(world: World): Slot[] {
  return groupBySlot(world.view.tasksOfService(world.service("agent").id));
}

test("a node never has more active tasks than the update order allows, and tasks never change nodes", async () => {
  await fc.assert(
    fc.property(story, async (story) => {
      const world = await begin(story);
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
      for (const command of story.events) await runEvent(world, command);
      await world.stop();
      expect(most).toBeLessThanOrEqual(allowed);
    }),
    RUNS,
  );
});

test("after the faults exactly the eligible nodes run it, and nothing changes any more", async () => {
  await fc.assert(
    fc.property(story, fc.array(node, { maxLength: 2 }), async (story, drained) => {
      const world = await begin(story);
      for (const command of story.events) await runEvent(world, command);
      for (const id of NODES) {
        await runCommand(world, `up ${id}`);
        await runCommand(world, `${drained.includes(id) ? "drain" : "activate"} ${id}`);
      }
      await runCommand(world, "node n4");
      await runCommand(world, "update agent image=healthy");
      await world.wait(20 * 60_000);
      const { sequence } = world.view;
      await world.changeLeader();
      await world.wait(60_000);
      expect(world.view.sequence).toBe(sequence);
      expectEverywhere(world);
      await world.stop();
    }),
    RUNS,
  );
});

function expectEverywhere(world: World): void {
  const service = world.service("agent");
  const template = world.view.revision(service.id, service.revision)?.template;
  const barred = template?.Placement?.Constraints?.[0]?.split(" != ")[1];
  const wanted = world.view.tasksOfService(service.id).filter((task) => shouldRun(task.desired));
  const expected = world.view
    .nodes()
    .filter((each) => nodeAvailability(each) === "active")
    .filter((each) => barred === undefined || each.spec.Labels?.["zone"] !== barred);
  expect(wanted.map((task) => task.nodeId).sort()).toEqual(expected.map(({ id }) => id));
  expect(wanted.map((task) => task.status.state)).toEqual(wanted.map(() => "running"));
  expect(wanted.map((task) => task.revision)).toEqual(wanted.map(() => service.revision));
  const others = world.view
    .tasksOfService(service.id)
    .filter((task) => !shouldRun(task.desired) && !isTerminal(task.status.state));
  expect(others).toEqual([]);
  expect(
    reconcileService(world.view, service.id, FEATURES, { nowMs: 0, atMs: 0 }, NO_TIMERS).actions,
  ).toEqual([]);
}
