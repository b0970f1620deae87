// Deployments that begin while a task is overdue, as when its database is away.
import { afterEach, beforeEach, expect, test } from "vitest";

import type { TaskId } from "../../shared/model/ids.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
  await swarm.deploy(file("v1", "v1"), "--detach=false");
});
afterEach(() => swarm[Symbol.asyncDispose]());

function file(web: string, db: string): string {
  return `services:
    web: { image: ${web}, x-ready: { port: 80, deadline: 20s }, deploy: { replicas: 2 } }
    db: { image: ${db}, x-ready: { port: 80 } }`;
}

async function makeOverdue(image: string): Promise<void> {
  for (const { ID, Spec } of await swarm.tasks("shop_web"))
    if (Spec.ContainerSpec?.Image?.startsWith(image)) swarm.hosts.probes.closed.add(ID as TaskId);
  await swarm.clock.advance(60_000);
}

async function pauseUpdate(): Promise<void> {
  await swarm.deploy(file("warms-up-5s", "v1"), "--detach");
  await swarm.clock.advance(1_000);
  await makeOverdue("warms-up-5s");
  expect((await swarm.service("shop_web")).UpdateStatus?.State).toBe("paused");
}

test("an unchanged service waits for the repair of another, also beyond its deadline", async () => {
  await makeOverdue("v1");
  swarm.clock.after(41_000, () => swarm.hosts.probes.closed.clear());
  const run = await swarm.deploy(file("v1", "warms-up-40s"), "--detach=false");
  expect(run).toMatchObject({ status: 0 });
});

test("a deployment that repairs nothing fails with the cause", async () => {
  await makeOverdue("v1");
  const { stderr } = await swarm.deploy(file("v1", "v2"), "--detach=false");
  expect(stderr).toContain("a task is not ready after 20s");
});

test("a paused update continues once its task is repaired", async () => {
  await pauseUpdate();
  swarm.clock.after(10_000, () => swarm.hosts.probes.closed.clear());
  const run = await swarm.deploy(file("warms-up-5s", "v2"), "--detach=false");
  expect(run).toMatchObject({ status: 0 });
});

test("the same files again warn that they continue a paused update", async () => {
  await pauseUpdate();
  const { stderr } = await swarm.deploy(file("warms-up-5s", "v1"), "--plan");
  expect(stderr).toContain("shop_web: its paused update continues");
});

test("a continued update pauses again after another deadline", async () => {
  await pauseUpdate();
  await swarm.deploy(file("warms-up-5s", "v1"), "--detach");
  await swarm.clock.advance(24_000);
  expect((await swarm.service("shop_web")).UpdateStatus?.State).toBe("updating");
  await swarm.clock.advance(2_000);
  expect((await swarm.service("shop_web")).UpdateStatus?.State).toBe("paused");
});
