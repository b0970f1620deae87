/** Random events while an update holds: the stable tasks stay, and either end leaves one revision. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import type { Task } from "../../shared/model/task.js";
import { shouldRun } from "../../shared/model/task-state.js";
import { byTier } from "../setup/tier.js";
import { runCommand } from "./commands.js";
import { World } from "./world.js";

const event = fc.oneof(
  fc.constantFrom("10ms", "60ms", "300ms", "2s").map((time) => `wait ${time}`),
  fc.constantFrom("change-leader", "lose-proposals"),
  fc.nat(5).map((replicas) => `scale web ${replicas}`),
  fc.integer({ min: 1, max: 6 }).map((count) => `update web canary=${count}`),
  fc.constantFrom("v2", "v3", "crash", "missing").map((image) => `update web image=${image}`),
);

test.each([
  ["stop-first", "promote"],
  ["stop-first", "rollback"],
  ["start-first", "promote"],
  ["start-first", "rollback"],
])("a hold keeps the stable tasks, and so does its abort: %s, %s", async (order, end) => {
  const property = fc.property(fc.array(event, { maxLength: 12 }), async (events) => {
    const world = await World.start("canaries");
    const run = async (...commands: string[]): Promise<void> => {
      for (const command of commands) await runCommand(world, command);
    };
    const tasks = (image?: string): readonly Task[] =>
      world.view.tasksOfService(world.service("web").id).filter((task) => {
        const { template } = world.view.revision(task.serviceId, task.revision)!;
        const hasImage = image === undefined || template.ContainerSpec?.Image === image;
        return shouldRun(task.desired) && hasImage;
      });
    await run("nodes 3", `create web replicas=3 image=v1 canary=2 order=${order}`, "wait 1s");
    const first = tasks();
    await run("update web image=v2", ...events, "update web image=last", "wait 1m");
    const { Labels, Mode } = world.service("web").frame;
    const replicas = Mode!.Replicated!.Replicas!;
    const canaries = Math.min(replicas, Number(Labels!["skep.canary"]));
    const [stable, last] = [tasks("v1"), tasks("last")];
    expect([stable, last, tasks()].map(({ length }) => length)).toEqual([
      replicas,
      canaries,
      replicas + canaries,
    ]);
    if (!events.some((one) => /^scale web [012]/.test(one)))
      expect(stable).toEqual(expect.arrayContaining([...first]));

    await run(`${end} web`, "wait 1m");
    expect(tasks()).toEqual(expect.arrayContaining([...(end === "promote" ? last : stable)]));
    expect(tasks()).toEqual(tasks(end === "promote" ? "last" : "v1"));
    expect(tasks()).toHaveLength(replicas);
    await world.stop();
  });
  await fc.assert(property, { numRuns: byTier({ gate: 10, release: 500 }) });
});
