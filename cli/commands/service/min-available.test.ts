// The minimum of ready tasks, from the flags and Compose files to what commands report.
import { afterEach, beforeEach, expect, test } from "vitest";

import { nodeHostname, UNCONFIRMED } from "../../../shared/model/node.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

const CREATE = "service create --detach --no-resolve-image --name db";
const UPDATE = "service update";
const REASON = "service db needs 2 ready tasks, and has 2";

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
});
afterEach(() => swarm[Symbol.asyncDispose]());

async function run(line: string): Promise<string> {
  const { stderr, stdout } = await swarm.skep(line);
  await swarm.clock.advance(20_000);
  return stdout + stderr;
}

async function images(): Promise<string> {
  const running = (await swarm.tasks("db")).filter(({ Status }) => Status.State === "running");
  return running.map(({ Spec }) => Spec.ContainerSpec?.Image?.slice(0, 2)).join();
}

test("a minimum that cannot hold is refused", async () => {
  for (const [flags, text] of [
    ["--min-available 2", "fewer replicas (1) than its minimum of ready tasks (2)"],
    ["--label skep.min-available=50%", "must be a number of tasks"],
    ["--min-available 1 --mode replicated-job", "the tasks of a job end"],
  ] as const)
    expect(await run(`${CREATE} ${flags} v1`)).toContain(text);
});

test("scaling below the minimum needs the override, and scaling up does not", async () => {
  await run(`${CREATE} --replicas 3 --min-available 2 v1`);
  expect(await run("service scale db=1")).toContain("--ignore-min-available db=1");
  await run("service scale --ignore-min-available db=0");
  expect(await images()).toBe("");
  await run("service scale db=1");
  expect(await images()).toBe("v1");
});

test("an update says why it waits, and the override releases only this one", async () => {
  const flags =
    "--replicas 2 --min-available 2 --update-order stop-first --rollback-order stop-first";
  expect(await run(`${CREATE} ${flags} v1`)).toContain("leaves none to spare");
  expect(await run("service plan update --force db")).toContain(REASON);
  await run(`${UPDATE} --detach --no-resolve-image --image v2 db`);
  for (const line of ["service explain db", "service inspect --pretty db"])
    expect(await run(line)).toContain(
      `${REASON}, so db.1 is not stopped yet (update to revision 2)`,
    );
  expect(await run(`${UPDATE} --ignore-min-available db`)).toContain("converged");
  await run("service rollback --detach db");
  expect(await images()).toBe("v2,v2");
  expect((await swarm.skep(`${UPDATE} --ignore-min-available db`)).status).toBe(0);
  expect(await images()).toBe("v1,v1");
});

test("a deployment says why it waits", async () => {
  const deploy = "{ replicas: 2, update_config: { order: stop-first } }";
  const file = (image: string): string =>
    `services: { db: { image: ${image}, x-min-available: 2, deploy: ${deploy} } }`;
  await swarm.deploy(file("v1"), "--detach=false");
  const { status, stdout } = await swarm.deploy(file("v2"), "--detach=false --timeout 5s");
  expect(status).not.toBe(0);
  expect(stdout).toContain("service shop_db needs 2 ready tasks, and has 2");
});

test("a second drain waits, and its override ends with it", async () => {
  await run(`${CREATE} --mode global --min-available 2 v1`);
  await run("node update --availability drain n1");
  for (let round = 0; round < 2; round++) {
    await run("node update --availability drain n2");
    expect(await run("node inspect --pretty n2")).toContain(REASON);
    expect(await images()).toBe("v1,v1");
    await swarm.api.post("/skep/v1/nodes/n2/drain", { IgnoreMinAvailable: true });
    await run("node update --label-add a=b n2");
    expect(await images()).toBe("v1");
    await run("node update --availability active n2");
  }
  expect(await run("node rm --force n2")).toContain(REASON);
  expect(await run("node rm --force --ignore-min-available n2")).toBe("n2\n");
});

test("the removal of a node that has not connected since a restore advises no drain", async () => {
  await run(`${CREATE} --mode global --min-available 3 v1`);
  await swarm.api.store.update((tx) => {
    const { id: nodeId, status } = tx.view.nodes().find((node) => nodeHostname(node) === "n2")!;
    tx.apply({ kind: "observe-node", nodeId, status: { ...status, message: UNCONFIRMED } });
  });
  const { stderr } = await swarm.skep("node rm --force n2");
  expect(stderr).toContain("wait until it connects or is down");
});

test("an application is deployed and rolled back while its database lacks a spare member", async () => {
  const deploy = (image: string, replicas = 3) =>
    swarm.deploy(
      `volumes: { data: {} }
services:
  db: { image: v1, volumes: [data:/data], x-min-available: 2, deploy: { replicas: ${replicas}, placement: { max_replicas_per_node: 1 } } }
  web: { image: ${image}, depends_on: { db: { condition: service_healthy } } }`,
      "--detach=false --timeout 8s",
    );
  await swarm.report("n1", { Volumes: { shop_data: "shop_db.1" } });
  await deploy("v1");
  await swarm.report("n1", {}, "down");
  await swarm.clock.advance(20_000);
  expect(await deploy("v2")).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/db: 2 out of 3 tasks: .*shop_data.*keeps its minimum/),
  });
  await swarm.report("n1", {}, "ready");
  await run("node drain n1");
  expect(await swarm.skep("rollback -p shop")).toMatchObject({ status: 0 });
  expect((await deploy("v2", 4)).stderr).toContain("2 out of 4 tasks");
  await swarm.report("n2", {}, "down");
  expect((await deploy("v2", 4)).stderr).toContain("1 out of 4 tasks");
});

test("a deployment refuses a new group of members for which the cluster has too few nodes", async () => {
  const deploy = "{ replicas: 4, placement: { max_replicas_per_node: 1 } }";
  const file = `services: { db: { image: v1, x-min-available: 2, deploy: ${deploy} } }`;
  for (const flags of ["--plan", "--detach=false --timeout 5s"])
    expect((await swarm.deploy(file, flags)).stderr).toContain(
      "shop_db: it needs 4 nodes for its 4 replicas, and the cluster has 3",
    );
  expect(swarm.api.store.committed.services()).toEqual([]);
  expect(await swarm.deploy(file, "--detach")).toMatchObject({ status: 0 });
});
