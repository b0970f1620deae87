import { describe, expect, test } from "vitest";

import { dependencyDisturbance } from "../../../manager/features/stacks/releases/watch/core/disturbances.js";
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import { SERVICE } from "./simulated-load.js";
import { HOSTS, Site, type SiteOptions } from "./site.js";

/** A service whose tasks are ready and warm, under the load for which it has its replicas. */
async function settled(options: SiteOptions): Promise<Site> {
  const site = await Site.start(options);
  await site.run(options.replicas ?? 2, MINUTE_MS);
  expect(site.changes).toEqual([]);
  return site;
}

const steps = (site: Site): string[] => site.changes.map(({ from, to }) => `${from} to ${to}`);
const image = (Image: string) => ({ template: { ContainerSpec: { Image } } });

describe("up within seconds", () => {
  test.each([
    {
      target: "requests",
      withinS: 4,
      reason: "the load was 20 requests in flight per task (target 4)",
    },
    {
      target: "cmd",
      withinS: 10,
      reason: "the load was 100 by the command, or 50 per task (target 10)",
    },
  ] as const)("by $target", async ({ reason, target, withinS }) => {
    await using site = await settled({ target });
    await site.run(10, withinS * SECOND_MS);
    expect(site.changes).toMatchObject([{ from: 2, to: 10, reason }]);
  });

  test("by CPU time, in steps, because a full task does not show how much more it is asked for", async () => {
    await using site = await settled({ target: "cpu" });
    await site.run(10, 30 * SECOND_MS);
    expect(steps(site)).toEqual(["2 to 4", "4 to 8", "8 to 10"]);
    expect(site.changes[0]?.reason).toBe("the load was 100% CPU per task (target 50%)");
  });

  test("the target of CPU is a share of the task's limit", async () => {
    const template = { Resources: { Limits: { NanoCPUs: 0.5e9 } } };
    await using site = await Site.start({ target: "cpu", template });
    await site.run(2, MINUTE_MS);
    expect(site.replicas).toBe(4);
  });

  test("of two targets, the one that needs more tasks decides", async () => {
    await using site = await settled({
      target: "requests",
      labels: { "skep.autoscale.cpu": "80" },
    });
    await site.run(6, 10 * SECOND_MS);
    expect(site.changes).toMatchObject([
      { to: 6, reason: expect.stringContaining("requests") as string },
    ]);
  });

  test("a spike of two seconds and a load within the tolerance add nothing", async () => {
    await using site = await settled({ target: "requests", replicas: 10 });
    await site.run(100, 2 * SECOND_MS);
    await site.run(10.9, MINUTE_MS);
    expect(site.changes).toEqual([]);
  });

  test("a load that is a little too high must last", async () => {
    await using site = await settled({ target: "requests", replicas: 10 });
    await site.run(12, 5 * SECOND_MS);
    expect(site.changes).toEqual([]);
    await site.run(12, 15 * SECOND_MS);
    expect(steps(site)).toEqual(["10 to 12"]);
  });

  test("a load of more than 1.5 times the target need not last", async () => {
    await using site = await settled({ target: "requests", replicas: 10 });
    await site.run(1, 20 * SECOND_MS);
    await site.run(16, 4 * SECOND_MS);
    expect(steps(site)).toEqual(["10 to 16"]);
  });

  test("one step multiplies the replicas by ten at most", async () => {
    await using site = await settled({ target: "requests", max: 500 });
    await site.run(400, 5 * SECOND_MS);
    expect(steps(site)).toEqual(["2 to 20"]);
  });

  test("a backlog that the new tasks work off adds no further ones", async () => {
    await using site = await settled({ target: "requests", max: 500, ...image("warms-up-12s") });
    site.load.hasBacklog = true;
    await site.run(20, 2 * MINUTE_MS);
    expect(steps(site)).toEqual(["2 to 20"]);
  });
});

describe("down after minutes", () => {
  test("to the highest load of the last five minutes, and no lower than the minimum", async () => {
    await using site = await settled({ target: "requests", replicas: 10 });
    await site.run(1, MINUTE_MS);
    await site.run(6, MINUTE_MS);
    await site.run(0, 3 * MINUTE_MS - 10 * SECOND_MS);
    expect(site.changes).toEqual([]);
    expect(site.reason).toBe("replicas are removed once they have not been needed for 5m");
    await site.run(0, 4 * MINUTE_MS);
    expect(steps(site)).toEqual(["10 to 9", "9 to 6", "6 to 5", "5 to 2"]);
    expect(site.reason).toBe("that is the minimum");
  });

  test("bursts that have caused an increase prevent the decrease", async () => {
    await using site = await settled({ target: "requests" });
    for (let minute = 0; minute < 15; minute++) {
      await site.run(10, 4 * SECOND_MS);
      await site.run(0, 56 * SECOND_MS);
    }
    expect(steps(site)).toEqual(["2 to 10"]);
  });

  test("a new leader waits for a whole window of its own", async () => {
    await using site = await settled({ target: "cpu", replicas: 10 });
    await site.run(1, 4 * MINUTE_MS);
    await site.elect();
    await site.run(1, 5 * MINUTE_MS - SECOND_MS);
    expect(site.changes).toEqual([]);
    await site.run(1, 10 * SECOND_MS);
    expect(steps(site)).toEqual(["10 to 2"]);
  });

  test.each([2, 9])("a user's 9 replicas stay for a whole window, after %i", async (replicas) => {
    await using site = await Site.start({ target: "requests", replicas });
    await site.run(1, 4 * MINUTE_MS);
    await site.world.updateService(SERVICE, (spec) => ({
      ...spec,
      Mode: { Replicated: { Replicas: 9 } },
    }));
    await site.run(1, 5 * MINUTE_MS - SECOND_MS);
    expect(site.replicas).toBe(9);
    await site.run(1, 10 * SECOND_MS);
    expect(site.replicas).toBe(2);
  });

  test("no ready task goes while the minimum of ready tasks needs it", async () => {
    const labels = { "skep.min-available": "2", "skep.autoscale.down-after": "10s" };
    await using site = await settled({ target: "requests", replicas: 6, labels });
    let fewest = Infinity;
    site.world.store.watch(() => (fewest = Math.min(fewest, site.ready)));
    await site.run(0, 2 * MINUTE_MS);
    expect([site.replicas, fewest]).toEqual([2, 2]);
  });
});

describe("tasks that start or are not ready", () => {
  test("the backlog that grows while new tasks start adds no more", async () => {
    await using site = await Site.start({
      target: "requests",
      max: 500,
      ...image("warms-up-100s"),
    });
    await site.run(0, 2 * MINUTE_MS);
    site.load.hasBacklog = true;
    await site.run(20, 90 * SECOND_MS);
    expect(steps(site)).toEqual(["2 to 20"]);
    expect(site.reason).toBe("only 2 of 20 replicas are ready, so no more are added yet");
  });

  test("the CPU time of a start adds no tasks, neither at a deployment nor after an increase", async () => {
    await using site = await settled({ target: "cpu", replicas: 4 });
    site.load.startUpMs = 25 * SECOND_MS;
    await site.deploy("next");
    await site.run(4, 2 * MINUTE_MS);
    await site.run(7, 2 * MINUTE_MS);
    expect(steps(site)).toEqual(["4 to 7"]);
  });

  test.each([
    { replicas: 10, outcome: "holds back the others for two minutes", reason: "none can run" },
    { replicas: 4, outcome: "holds back the others for two minutes", reason: "none can run" },
    { replicas: 5, outcome: "is too many, with another one", reason: "no more are added yet" },
  ])("a task of $replicas that never gets ready $outcome", async ({ replicas, reason }) => {
    const template = { Placement: { MaxReplicas: Math.floor(replicas / 3) } };
    await using site = await Site.start({ target: "requests", replicas, template });
    await site.run(20, 100 * SECOND_MS);
    expect(site.reason).toContain("no more are added yet");
    await site.run(20, 30 * SECOND_MS);
    expect(site.reason).toContain(reason);
  });

  test("overloaded tasks are no reason to remove those that are missing", async () => {
    const template = { Placement: { MaxReplicas: 2 } };
    await using site = await settled({ target: "cpu", replicas: 6, template });
    await site.loseHost("n2");
    await site.loseHost("n3");
    await site.run(6, 10 * MINUTE_MS);
    expect(site.changes).toEqual([]);
  });
});

describe("missing and stale measurements", () => {
  test.each(["cpu", "requests"] as const)(
    "of %s from one host change nothing, and become a problem",
    async (target) => {
      await using site = await settled({ target, replicas: 6 });
      site.load.silentHosts.add("n2");
      await site.run(20, MINUTE_MS);
      await site.run(0, 10 * MINUTE_MS);
      expect(site.changes).toEqual([]);
      expect(site.findings[0]?.cause).toMatch(
        /^Service web does not scale, because its load is unknown: n2 has not reported/,
      );
    },
  );

  test("a long gap may hide a peak, so the window begins again", async () => {
    await using site = await settled({ target: "requests", replicas: 6 });
    await site.run(0, 4 * MINUTE_MS);
    site.load.silentHosts.add("n2");
    await site.run(0, 2 * MINUTE_MS);
    site.load.silentHosts.clear();
    await site.run(0, 4 * MINUTE_MS);
    expect(site.changes).toEqual([]);
    expect(site.findings).toEqual([]);
  });

  test("answers that arrive late change nothing", async () => {
    await using site = await settled({ target: "requests" });
    site.load.answerDelayMs = 11 * SECOND_MS;
    await site.run(20, 2 * MINUTE_MS);
    expect(site.changes).toEqual([]);
    site.load.answerDelayMs = 0;
    await site.run(20, 20 * SECOND_MS);
    expect(site.replicas).toBe(20);
  });

  test("another task runs the command if it fails in one", async () => {
    await using site = await settled({ target: "cmd" });
    site.load.commandFailure = ({ slot }) => (slot === 1 ? "the command exits with 1" : undefined);
    await site.run(5, 15 * SECOND_MS);
    expect(site.replicas).toBe(5);
  });
});

describe("updates keep the number", () => {
  test("a deployment, a rollback by a user and an automatic one", async () => {
    await using site = await settled({ target: "requests" });
    await site.deploy("second");
    await site.run(9, MINUTE_MS);
    const numbers = new Set<number>();
    site.world.store.watch(() => numbers.add(site.replicas));
    await site.world.rollBack(SERVICE);
    await site.run(9, MINUTE_MS);
    await site.deploy("missing");
    await site.run(9, MINUTE_MS);
    expect(site.service.update?.state).toBe("rollback_completed");
    expect([...numbers]).toEqual([9]);
  });

  test.each(["a user", "the cluster"])(
    "a rollback by %s returns within the former bounds",
    async (by) => {
      await using site = await settled({ target: "requests", max: 4 });
      const bounds = { "skep.autoscale.min": "9", "skep.autoscale.max": "9" };
      await site.deploy(by === "a user" ? "next" : "missing", bounds);
      expect(site.replicas).toBe(9);
      if (by === "a user") await site.world.rollBack(SERVICE);
      await site.run(2, MINUTE_MS);
      expect([site.service.update?.state, site.replicas]).toEqual(["rollback_completed", 4]);
    },
  );

  test("a paused update neither spreads nor removes the tasks that work", async () => {
    await using site = await settled({ target: "requests", replicas: 4 });
    await site.world.updateService(SERVICE, (spec) => ({
      ...spec,
      UpdateConfig: { ...spec.UpdateConfig, FailureAction: "pause" },
    }));
    await site.deploy("missing");
    await site.run(4, 10 * SECOND_MS);
    await site.run(12, 3 * MINUTE_MS);
    await site.run(0, 10 * MINUTE_MS);
    expect(site.changes).toEqual([]);
    expect(site.reason).toBe("the number stays while the update is paused");
  });

  test("a rollback to a spec without autoscaling returns to its number", async () => {
    const labels = { "skep.autoscale.max": "0" };
    await using site = await settled({ target: "requests", replicas: 1, labels });
    await site.deploy("next", { "skep.autoscale.max": "9" });
    await site.run(8, MINUTE_MS);
    expect(site.replicas).toBe(8);
    await site.world.rollBack(SERVICE);
    expect(site.replicas).toBe(1);
  });

  test("an increase is no failure for the watch of another service's release", async () => {
    await using site = await settled({ target: "requests" });
    const before = dependencyDisturbance(site.world.view, site.service);
    await site.run(8, MINUTE_MS);
    expect([site.ready, dependencyDisturbance(site.world.view, site.service)]).toEqual([8, before]);
  });

  test("the stable tasks grow during a hold at canaries, which goes on, and none is removed", async () => {
    await using site = await settled({ target: "requests" });
    await site.deploy("next", { "skep.canary": "1" });
    const { version } = site.service;
    await site.run(6, MINUTE_MS);
    await site.run(0, 10 * MINUTE_MS);
    expect([site.replicas, site.ready]).toEqual([6, 6]);
    expect(site.service).toMatchObject({ version, update: { canaryFrom: 2 } });
    expect(site.reason).toBe("none is removed during an update");
  });
});

describe("limits", () => {
  test("it asks only for tasks that fit, and grows when a host is back", async () => {
    const template = { Resources: { Reservations: { NanoCPUs: 1e9 } } };
    await using site = await settled({ target: "requests", template });
    await site.loseHost("n3");
    await site.run(11, MINUTE_MS);
    expect(steps(site)).toEqual(["2 to 8"]);
    expect(site.ready).toBe(8);
    expect(site.findings).toMatchObject([
      {
        cause: expect.stringContaining(
          "find no room: no suitable node (insufficient resources on 2",
        ) as string,
        remedy: expect.stringContaining("skep cluster add HOST") as string,
      },
    ]);
    await site.returnHost("n3");
    await site.run(11, 70 * SECOND_MS);
    expect([site.ready, site.findings]).toEqual([11, []]);
  });

  test("two services that grow at once do not count on the same room", async () => {
    const template = { Resources: { Reservations: { NanoCPUs: 1e9 } } };
    await using site = await Site.start({ target: "cmd", template });
    const { frame, id } = site.service;
    const TaskTemplate = site.world.view.revision(id, 1)!.template;
    await site.world.createService({ ...frame, Name: "twin", TaskTemplate });
    await site.run(2, MINUTE_MS);
    await site.elect();
    await site.run(9, MINUTE_MS);
    expect(site.world.view.tasksInState("pending")).toEqual([]);
    expect(site.world.view.countTasksInState("running")).toBe(12 + HOSTS.length);
  });

  test("more replicas are no answer while all CPUs are full", async () => {
    await using site = await settled({ target: "requests" });
    for (const host of HOSTS) site.load.fullHosts.add(host);
    await site.run(10, MINUTE_MS);
    expect(site.changes).toEqual([]);
    expect(site.findings[0]?.cause).toBe(
      "Service web is overloaded, and more replicas would not help: the CPUs of n1, n2, n3 are full",
    );
    site.load.fullHosts.delete("n3");
    await site.run(10, 10 * SECOND_MS);
    expect(site.replicas).toBe(10);
  });

  test("measurements that are missing now and then are no limit, and hide none", async () => {
    await using site = await settled({ target: "requests", max: 5 });
    const causes = new Set<string | undefined>();
    site.world.store.watch(() => causes.add(site.service.scaling?.limit?.cause));
    for (const demand of [2, 2, 2, 2, 2, 10, 10, 10, 10, 10, 10]) {
      await site.run(demand, 9 * SECOND_MS);
      site.load.silentHosts.add("n2");
      await site.run(demand, SECOND_MS);
      site.load.silentHosts.clear();
    }
    expect([...causes]).toEqual([undefined, "maximum"]);
  });

  test("the maximum holds, and is a problem only if the load stays above it", async () => {
    await using site = await settled({ target: "requests", max: 5 });
    await site.run(10, 25 * SECOND_MS);
    await site.run(5, MINUTE_MS);
    expect([site.replicas, site.service.scaling?.limit]).toEqual([5, undefined]);
    await site.run(10, MINUTE_MS);
    await site.elect();
    await site.run(10, MINUTE_MS);
    expect(site.findings).toMatchObject([
      { remedy: expect.stringContaining("`skep service update --autoscale-max 10 web`") as string },
    ]);
    await site.deploy("app", { "skep.autoscale.max": "0" });
    await site.run(10, SECOND_MS);
    expect(site.service.scaling?.limit).toBeUndefined();
  });
});
