// Which changes of routes replace tasks, and on which ports routers reach them meanwhile.
import { afterEach, beforeEach, expect, test } from "vitest";

import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";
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

test("a service of an earlier release keeps its tasks, and their port", async () => {
  await swarm.report("manager1", { Release: { Version: "0.3.0", StateFormat: 8 } });
  await service(CREATE);
  await swarm.report("manager1", { Release: { Version: "0.4.0", StateFormat: 9 } });
  await service("update --label-add a=b");
  expect(revision()).toBe(1);
  await service("update --route-add a.test:81");
  expect(former()).toEqual([[80]]);
});
