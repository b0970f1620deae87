/**
 * Dry runs are accurate: an update proceeds as planned, and the next steps of an explanation are
 * what happens if nothing else changes.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { dryRunChange } from "../../manager/api/services/core/explain/dry-run-change.js";
import { explainService } from "../../manager/orchestration/explain/core/explain-service.js";
import { showSteps } from "../../manager/orchestration/explain/core/show-steps.js";
import { FEATURES } from "../../node/features.js";
import type { PlannedStep as ShownStep } from "../../shared/docker-api/plan-and-explain.js";
import type { ServiceId } from "../../shared/model/ids.js";
import { byTier } from "../setup/tier.js";
import { parseUpdate, runCommand } from "./commands.js";
import { explainContextOf } from "./describe-dry-run.js";
import { World } from "./world.js";

/** Longer than any scenario takes. */
const LONG_ENOUGH = "5m";

const nodes = fc.integer({ min: 2, max: 4 });
const replicas = fc.integer({ min: 1, max: 6 });
const order = fc.constantFrom("stop-first", "start-first");
const settings = fc
  .record({
    parallelism: fc.integer({ min: 0, max: 3 }),
    "update-delay": fc.constantFrom("0s", "1s", "7s"),
    monitor: fc.constantFrom("0s", "3s"),
    order,
  })
  .map((one) => Object.entries(one).map(([name, value]) => `${name}=${value}`));

/** Changes by a user. */
const change = fc.oneof(
  fc.constant("image=v2"),
  fc.constant("label=b"),
  replicas.map((count) => `replicas=${count}`),
  replicas.map((count) => `image=v2 replicas=${count}`),
  order.map((one) => `order=${one} force=1`),
);

/** Events that affect the tasks. */
const event = fc.oneof(
  fc.constantFrom("drain n1", "down n2", "pause n1", "fail web.1", "node late", "remove-node n2"),
  change.map((options) => `update web ${options}`),
);

const waitMs = fc.integer({ min: 0, max: 12_000 });

async function worldWith(count: number, size: number, options: readonly string[]): Promise<World> {
  const world = await World.start(`${count} ${size} ${options.join(" ")}`);
  await runCommand(world, `nodes ${count}`);
  await runCommand(world, `create web image=v1 replicas=${size} delay=2s ${options.join(" ")}`);
  await runCommand(world, "wait 3s");
  return world;
}

interface CreatedTask {
  /** `web.2 of revision 3 on n1` */
  readonly what: string;
  /** Since the dry run. */
  readonly afterMs: number;
}

/** Records tasks in the order of their creation. */
function recordCreated(world: World, serviceId: ServiceId): () => CreatedTask[] {
  const startedMs = world.clock.nowMs();
  const created: { readonly id: string; readonly afterMs: number }[] = [];
  const watch = world.store.watch(({ events }) => {
    for (const each of events) {
      if (each.type !== "task" || each.before !== undefined) continue;
      if (each.after?.serviceId !== serviceId) continue;
      created.push({ id: each.after.id, afterMs: world.clock.nowMs() - startedMs });
    }
  });
  const placed = new Map<string, string>();
  const places = world.store.watch(({ events }) => {
    for (const each of events) {
      if (each.type !== "task" || each.after === undefined) continue;
      const { id, slot, revision, nodeId = "no node" } = each.after;
      placed.set(id, `web.${slot} of revision ${revision} on ${nodeId}`);
    }
  });
  return () => {
    watch.close();
    places.close();
    return created.map(({ id, afterMs }) => ({ what: placed.get(id) ?? id, afterMs }));
  };
}

function plannedTasks(steps: readonly ShownStep[]): CreatedTask[] {
  return steps.flatMap(({ Acts: acts, After: after }) =>
    acts
      .filter((act) => act.Do === "create" || act.Do === "replace")
      .map((act) => ({
        what: `${act.Name} of revision ${act.Revision} on ${act.To ?? "no node"}`,
        afterMs: after / NS_PER_MS,
      })),
  );
}

const NS_PER_MS = 1e6;
/** Plans count no time for stopping (200 ms here), preparing, starting and committing. */
const CONTAINERS_MS = 500;

/** Same order as planned, and same times except for what containers and commits take. */
function expectAsPlanned(
  created: readonly CreatedTask[],
  planned: readonly CreatedTask[],
  page: string,
): void {
  expect(
    created.map(({ what }) => what),
    page,
  ).toEqual(planned.map(({ what }) => what));
  for (const [i, { afterMs }] of created.entries()) {
    const lateMs = afterMs - (planned[i]?.afterMs ?? 0);
    expect(lateMs, page).toBeGreaterThanOrEqual(-CONTAINERS_MS);
    expect(lateMs, page).toBeLessThanOrEqual(CONTAINERS_MS * (i + 1));
  }
}

test("a change proceeds as planned", async () => {
  await fc.assert(
    fc.property(nodes, replicas, settings, change, async (count, size, initial, options) => {
      const world = await worldWith(count, size, initial);
      const { id } = world.service("web");
      const page = await runCommand(world, `plan-update web ${options}`);
      const planned = parseUpdate(world, options);
      const { Steps: steps } = dryRunChange(
        { ...explainContextOf(world), features: FEATURES },
        () => planned,
      );
      const created = recordCreated(world, id);
      await runCommand(world, `update web ${options}`);
      await runCommand(world, `wait ${LONG_ENOUGH}`);
      await world.stop();
      expectAsPlanned(created(), plannedTasks(steps), page);
    }),
    { numRuns: byTier({ gate: 16, release: 80 }) },
  );
});

test("the next steps of an explanation happen, at any moment", async () => {
  await fc.assert(
    fc.property(
      fc.tuple(nodes, replicas, settings),
      event,
      waitMs,
      async ([count, size, initial], eventCommand, ms) => {
        const world = await worldWith(count, size, initial);
        const { id } = world.service("web");
        await runCommand(world, eventCommand);
        await runCommand(world, `wait ${ms}ms`);
        const page = await runCommand(world, "explain web");
        const context = explainContextOf(world);
        const { dryRun } = explainService(context, world.service("web"));
        const steps = showSteps(world.view, id, dryRun.steps);
        const created = recordCreated(world, id);
        await runCommand(world, `wait ${LONG_ENOUGH}`);
        await world.stop();
        expectAsPlanned(created(), plannedTasks(steps), page);
      },
    ),
    { numRuns: byTier({ gate: 16, release: 80 }) },
  );
});
