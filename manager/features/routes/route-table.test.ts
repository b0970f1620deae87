// Which changes of routes replace tasks, and on which ports routers reach them meanwhile.
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import type { TaskId } from "../../../shared/model/ids.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";
import { routeTable } from "./route-table.js";

const CREATE =
  "create --no-resolve-image --name web --replicas 2 --update-delay 1m --route a.test:80";

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
});
afterEach(() => swarm[Symbol.asyncDispose]());

async function service(line: string): Promise<void> {
  expect(await swarm.skep(`service ${line.replace(" ", " --detach ")} web`)).toMatchObject({
    status: 0,
  });
  await swarm.clock.advance(1_000);
}

async function createInEarlierRelease(line: string): Promise<void> {
  await swarm.report("manager1", { Release: { Version: "0.3.0", StateFormat: 8 } });
  const { managerId: nodeId, store } = swarm.api;
  const manager = { memberId: "1.0", address: "" };
  await store.update((tx) => tx.apply({ kind: "set-manager", nodeId, manager }));
  await service(line);
  await swarm.report("manager1", { Release: { Version: "0.4.0", StateFormat: 9 } });
}

const taskIds = async () => (await swarm.tasks("web")).map(({ ID }) => ID as TaskId);
const revision = () => swarm.api.store.committed.serviceByName("web")?.revision;
const former = () =>
  routeTable(swarm.api.store.committed, 0).routes.map(({ formerPorts }) => formerPorts);

test("a former port is served until its last task has gone, also after further updates", async () => {
  await service(`${CREATE} --route b.test:90`);
  await service("update --route-add a.test:81");
  await service("update --label-add a=b");
  expect([revision(), former()]).toEqual([2, [[80], undefined]]);
  await swarm.clock.advance(70_000);
  expect(former()).toEqual([undefined, undefined]);
});

test("a port that another route takes over is not served under its former name", async () => {
  await service(CREATE);
  await service("update --route-add a.test:81 --route-add admin.test:80");
  expect(former()).toEqual([undefined, undefined]);
});

test("other names and the removal of a route replace no task", async () => {
  await service(`${CREATE} --route b.test:90`);
  await service("update --route-add c.test:80,tls=off --route-rm b.test");
  expect(revision()).toBe(1);
});

test("the removal of a port replaces the tasks that may be waiting for it", async () => {
  await service(`${CREATE} --route b.test:90 --health-cmd check --health-interval 1h`);
  await service("update --route-rm b.test");
  expect(revision()).toBe(2);
});

test.each([1, 2])(
  "the removal of a port replaces the tasks if %i no longer listen",
  async (count) => {
    await service(`${CREATE} --route b.test:90 --ready-retries 1 --ready-port 80`);
    for (const id of (await taskIds()).slice(0, count)) swarm.hosts.probes.closed.add(id);
    await swarm.clock.advance(10_000);
    await service("update --route-add c.test:80");
    expect(revision()).toBe(1);
    await service("update --route-rm b.test");
    expect(revision()).toBe(2);
  },
);

test("tasks are replaced once the name in their check is no longer routed", async () => {
  await service(`${CREATE} --ready-path /up`);
  const before = await taskIds();
  await service("update --route-add b.test:80");
  expect(revision()).toBe(1);
  await service("update --route-rm a.test");
  await swarm.clock.advance(70_000);
  expect((await taskIds()).map((id) => before.includes(id))).toEqual([false, false]);
});

test("a service of an earlier release keeps its tasks, and their port", async () => {
  await createInEarlierRelease(CREATE);
  await service("update --label-add a=b");
  expect(revision()).toBe(1);
  await service("update --route-add a.test:81");
  expect(former()).toEqual([[80]]);
  await service("update --label-add a=c");
  expect([revision(), former()]).toEqual([2, [[80]]]);
});

describe.each([
  ["this release", service],
  ["an earlier release", createInEarlierRelease],
])("tasks of %s that an update has not replaced", (_name, create) => {
  const commit = (name: string) => `--no-resolve-image --container-label-add skep.commit=${name}`;
  let before: TaskId[];
  beforeEach(async () => {
    const slow = "--health-cmd check --health-interval 10s --update-order start-first";
    await create(`${CREATE} --route b.test:90 ${slow} --container-label skep.commit=a`);
    await swarm.clock.advance(20_000);
    before = await taskIds();
  });

  test.each([
    ["--route-add a.test:81", "--route-add a.test:80"],
    ["--env-add A=1", "--env-rm A"],
    ["--env-add A=1 --route-rm b.test", "--env-rm A"],
    [`--env-add A=1 ${commit("b")}`, `--env-rm A ${commit("c")}`],
  ])("stay if %s is undone", async (change, undo) => {
    for (const flags of [change, "--label-add a=b", undo]) await service(`update ${flags}`);
    await swarm.clock.advance(200_000);
    expect(await taskIds()).toEqual(before);
  });

  test.each([
    ["--env-add A=1 --route-add a.test:81", "--env-rm A"],
    [commit("b"), commit("c")],
  ])("are replaced after %s and %s", async (first, second) => {
    for (const flags of [first, "--label-add a=b", second]) await service(`update ${flags}`);
    await swarm.clock.advance(200_000);
    expect((await taskIds()).map((id) => before.includes(id))).toEqual([false, false]);
  });
});
