// A disconnected host learns no new addresses, so tasks that can still talk to its tasks are kept.
import { afterEach, beforeEach, expect, test } from "vitest";

import { SECOND_MS } from "../../shared/core/time.js";
import type { TaskId } from "../../shared/model/ids.js";
import { ReleasedProject } from "../setup/released-project.js";

const file = (image: string, network = "default"): string => `services:
  db: { image: "db:1", networks: [${network}], deploy: { placement: { constraints: [node.hostname == n1] } } }
  web: { image: "${image}", deploy: { replicas: 2, placement: { constraints: [node.hostname != n1] } } }
networks: { default: {}, other: {} }
`;

const slowFile = (seconds: number): string =>
  file(`warms-up-${seconds}s`).replace(
    "deploy: { replicas",
    "healthcheck: { test: [CMD, check], interval: 1s, start_period: 1m }, $&",
  );

const withoutRoom = (compose: string): string =>
  compose.replace(
    "deploy: { replicas: 2, placement: {",
    "x-route: shop.test:80, $& max_replicas_per_node: 1,",
  );

let shop: ReleasedProject;

beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

const pass = (seconds: number) => shop.swarm.clock.advance(seconds * SECOND_MS);
const update = (image: string) =>
  shop.output(`service update --detach --no-resolve-image --image ${image} myshop_web`);

async function disconnect(): Promise<void> {
  await shop.swarm.report("n1", {}, "disconnected");
}

async function running() {
  const tasks = await shop.swarm.tasks("myshop_web");
  return tasks
    .filter(({ DesiredState, Status }) => DesiredState === "running" && Status.State === "running")
    .map(({ ID, NodeID, Spec }) => ({
      id: ID as TaskId,
      image: Spec.ContainerSpec?.Image,
      node: NodeID,
    }));
}

const images = async () => (await running()).map(({ image }) => image);
const hostCount = async () => new Set((await running()).map(({ node }) => node)).size;

async function deployOnOneHost(compose: string): Promise<void> {
  await shop.output("node update --availability pause n2");
  await shop.deployed(compose);
  await shop.output("node update --availability active n2");
}

test.each(["ready", "down"] as const)("an update waits until the host is %s", async (state) => {
  await shop.deployed(file("app:1"));
  await disconnect();
  await update("app:2");
  await pass(20);
  expect(await images()).toEqual(["app:1", "app:1"]);
  expect((await shop.service("web")).UpdateStatus?.Message).toBe(
    "update waits until n1 is connected or down, because its tasks cannot answer new tasks",
  );

  await shop.swarm.report("n1", {}, state);
  await pass(60);
  expect(await images()).toEqual(["app:2", "app:2"]);
  expect((await shop.service("web")).UpdateStatus?.State).toBe("completed");
});

test("a ready task does not give up its room to a successor meanwhile", async () => {
  await shop.deployed(withoutRoom(file("app:1")), "--detach");
  await pass(10);
  await shop.deployed(withoutRoom(slowFile(10)), "--detach");
  await pass(5);
  await disconnect();
  await pass(20);
  expect((await images()).toSorted()).toEqual(["app:1", "warms-up-10s:latest"]);

  await shop.swarm.report("n1", {}, "ready");
  await pass(20);
  expect(await images()).toEqual(["warms-up-10s:latest", "warms-up-10s:latest"]);
});

test("a task that is not ready gives up its room at once", async () => {
  const probed = withoutRoom(file("app:1")).replace("x-route", "x-ready: { port: 80 }, $&");
  await shop.deployed(probed, "--detach");
  await pass(10);
  for (const { id } of await running()) shop.swarm.hosts.probes.closed.add(id);
  await pass(20);
  await disconnect();
  await update("app:2");
  await pass(20);
  expect(await images()).toEqual(["app:2", "app:2"]);
});

test("an update names the host also after its canaries are promoted", async () => {
  await shop.deployed(file("app:1"));
  await shop.deployed(file("app:2").replace("replicas: 2", "$&, labels: { skep.canary: '1' }"));
  await disconnect();
  await shop.output("service promote --detach myshop_web");
  await pass(20);
  expect((await images()).toSorted()).toEqual(["app:1", "app:2"]);
  expect((await shop.service("web")).UpdateStatus?.Message).toContain("waits until n1");
});

test("a host whose tasks share no network with the service delays nothing", async () => {
  await shop.deployed(file("app:1", "other"));
  await disconnect();
  await update("app:2");
  await pass(20);
  expect(await images()).toEqual(["app:2", "app:2"]);
});

test("a task that has failed is replaced at once, although the others wait", async () => {
  await shop.deployed(file("app:1"));
  await shop.output("service update --update-parallelism 0 --restart-delay 1h myshop_web");
  await disconnect();
  const [failing] = await running();
  await shop.swarm.hosts.end(failing!.id, 1);
  await pass(1);
  await update("app:2");
  await pass(20);
  expect((await images()).toSorted()).toEqual(["app:1", "app:2"]);
});

test("the rotation of a secret does not wait, because the old value may no longer work", async () => {
  await shop.deployed(file("app:1"));
  await shop.swarm.skep("secret create password -", { input: "first" });
  await shop.output("service update --secret-add password myshop_web");
  const before = (await running()).map(({ id }) => id);
  await disconnect();
  await shop.swarm.skep("secret rotate --detach password -", { input: "second" });
  await pass(20);
  expect((await running()).filter(({ id }) => !before.includes(id))).toHaveLength(2);
});

test("a deployment that waits names the host, and is not undone at its timeout", async () => {
  await shop.deployed(file("app:1"));
  await disconnect();
  const { status, stderr } = await shop.deploy(file("app:2"), "--timeout 20s");
  expect(stderr).toContain("waits until n1 is connected or down");
  expect([status, stderr]).toEqual([1, expect.stringContaining("web waits for host n1")]);
  expect(await shop.image()).toBe("app:2");
});

test("the timeout of a deployment begins again when the host is back", async () => {
  await shop.deployed(file("app:1"));
  await disconnect();
  const { status, stderr } = await shop.deployWhile(slowFile(10), "--timeout 30s", async () => {
    await pass(27);
    await shop.swarm.report("n1", {}, "ready");
  });
  expect(status, stderr).toBe(0);
  expect(await images()).toEqual(["warms-up-10s:latest", "warms-up-10s:latest"]);
});

test("an update still waits after the rollback of a label", async () => {
  await shop.deployed(file("app:1"));
  await disconnect();
  await update("app:2");
  await shop.output("service update --detach --label-add team=shop myshop_web");
  await shop.output("service rollback --detach myshop_web");
  await pass(20);
  expect(await images()).toEqual(["app:1", "app:1"]);
});

test.each(["service rollback --detach myshop_web", "rollback -p myshop 1"])(
  "`%s` does not wait",
  async (command) => {
    for (const tag of [1, 2]) await shop.deployed(file(`app:${tag}`));
    await disconnect();
    await shop.output(command);
    await pass(20);
    expect(await images()).toEqual(["app:1", "app:1"]);
  },
);

test("a rebalance waits for the host", async () => {
  await deployOnOneHost(file("app:1"));
  await disconnect();
  await shop.output("service rebalance --detach myshop_web");
  await pass(20);
  expect(await hostCount()).toBe(1);
  expect(await shop.output("service explain myshop_web")).toContain("n1 cannot answer new tasks");

  await shop.swarm.report("n1", {}, "ready");
  await pass(20);
  expect(await hostCount()).toBe(2);
});

test("a move that has begun is abandoned, because the host may have missed its address", async () => {
  await deployOnOneHost(slowFile(20));
  await shop.output("service rebalance --detach myshop_web");
  await pass(1);
  await disconnect();
  await pass(25);
  expect(await hostCount()).toBe(1);

  await shop.swarm.report("n1", {}, "ready");
  await pass(30);
  expect(await hostCount()).toBe(2);
});
