// Deployments that begin while the host of a dependency is disconnected.
import { afterEach, beforeEach, expect, test } from "vitest";

import { SECOND_MS } from "../../shared/core/time.js";
import type { TaskId } from "../../shared/model/ids.js";
import { ReleasedProject } from "../setup/released-project.js";

let shop: ReleasedProject;

beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

const file = (image: string, replicas = 1): string => `services:
  queue:
    image: warms-up-20s
    healthcheck: { test: [CMD, check], interval: 1s, start_period: 1m }
    deploy: { replicas: ${replicas} }
  web: { image: "${image}", depends_on: [queue] }
`;

async function disconnectQueue(): Promise<string> {
  const [task] = shop.state.tasksOfService(shop.state.serviceByName("myshop_queue")!.id);
  const host = shop.state.node(task!.nodeId!)!.description!.Hostname!;
  await shop.swarm.report(host, {}, "disconnected");
  await shop.swarm.clock.advance(5 * SECOND_MS);
  return host;
}

async function deployedAtMs(): Promise<number> {
  const tasks = await shop.swarm.tasks("myshop_web");
  return Math.max(...tasks.map(({ CreatedAt }) => Date.parse(CreatedAt)));
}

test.each([
  [1, "has started on another host", 20],
  [2, "gets no more connections there", 0],
])("with %i replicas, a service is updated once its dependency %s", async (replicas, _, afterS) => {
  const { clock } = shop.swarm;
  await shop.deployed(file("app:1", replicas));
  const host = await disconnectQueue();
  const downAtMs = clock.wallMs() + 40 * SECOND_MS;
  clock.after(40 * SECOND_MS, () => void shop.swarm.report(host, {}, "down"));
  const { stdout } = await shop.deployed(file("app:2", replicas));
  expect(stdout).toContain(`waits for queue, whose host ${host} is disconnected`);
  expect((await deployedAtMs()) - downAtMs).toBeGreaterThanOrEqual(afterS * SECOND_MS);
  expect((await deployedAtMs()) - downAtMs).toBeLessThan((afterS + 5) * SECOND_MS);
});

test("a rollback does not wait for that host", async () => {
  for (const tag of [1, 2]) await shop.deployed(file(`app:${tag}`));
  await disconnectQueue();
  await shop.output("rollback -p myshop 1");
  expect(await shop.image()).toBe("app:1");
});

test("a rollback whose tasks fail names that host, although another replica is ready", async () => {
  await shop.deployed(file("app:1", 2));
  await shop.deployed(file("crash", 2), "--detach");
  await shop.deployed(file("app:3", 2));
  const host = await disconnectQueue();
  const { status, stderr } = await shop.swarm.skep("rollback -p myshop --timeout 1m 2");
  expect([status, stderr]).toEqual([1, expect.stringContaining(`host ${host} or its engine`)]);
});

test("a host that returns first reports what has become of its tasks", async () => {
  const { clock, hosts } = shop.swarm;
  const pinned = (image: string) =>
    file(image).replace("healthcheck", 'volumes: ["/srv/queue:/data"]\n    healthcheck');
  await shop.deployed(pinned("app:1"));
  const [task] = await shop.swarm.tasks("myshop_queue");
  const host = await disconnectQueue();
  await shop.swarm.report(host, {}, "down");
  await clock.advance(5 * SECOND_MS);
  const backAtMs = clock.wallMs() + 10 * SECOND_MS;
  clock.after(10 * SECOND_MS, () => void shop.swarm.report(host, {}, "ready"));
  clock.after(10_500, () => void hosts.end(task!.ID as TaskId, 255, { endedUnobserved: true }));
  await shop.deployed(pinned("app:2"));
  expect((await deployedAtMs()) - backAtMs).toBeGreaterThan(20 * SECOND_MS);
});

test("a host that was away from the start is awaited until its task is ready again", async () => {
  const { clock, hosts } = shop.swarm;
  await shop.deployed(file("app:1"));
  const [task] = await shop.swarm.tasks("myshop_queue");
  const host = await disconnectQueue();
  const backAtMs = clock.wallMs() + 10 * SECOND_MS;
  clock.after(10 * SECOND_MS, () => void shop.swarm.report(host, {}, "ready"));
  clock.after(10_500, () => void hosts.end(task!.ID as TaskId, 1));
  await shop.deployed(file("app:2"));
  expect((await deployedAtMs()) - backAtMs).toBeGreaterThan(20 * SECOND_MS);
});

test("a host that is back does not explain for long why a dependency is not ready", async () => {
  const { clock } = shop.swarm;
  const hanging = file("app:2").replace("warms-up-20s", "sick").replace("1m", "1h");
  await shop.deployed(file("app:1"));
  for (const { description } of shop.state.nodes()) {
    const host = description!.Hostname!;
    clock.after(10 * SECOND_MS, () => void shop.swarm.report(host, {}, "disconnected"));
    clock.after(12 * SECOND_MS, () => void shop.swarm.report(host, {}, "ready"));
  }
  await shop.deploy(hanging, "--timeout 3m --rollback=false");
  expect(await shop.image()).toBe("app:2");
});

test("a scheduled dependency, which serves nobody, holds no service back", async () => {
  const scheduled = (image: string): string => `services:
  queue: { image: app:1, x-schedule: "0 0 29 2 *" }
  web: { image: "${image}", depends_on: [queue] }
`;
  await shop.deployed(scheduled("app:1"));
  await shop.output("service run --detach myshop_queue");
  await shop.swarm.clock.advance(5 * SECOND_MS);
  await disconnectQueue();
  await shop.deployed(scheduled("app:2"), "--timeout 20s");
  expect(await shop.image()).toBe("app:2");
});
