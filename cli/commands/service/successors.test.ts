// Deployments and updates whose new tasks cannot start.
import { afterEach, beforeEach, expect, test } from "vitest";

import { checkedCommands, runAdvice } from "../../../test/setup/advice.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

const CREATE = "service create --no-resolve-image --update-monitor 1ms --name db";
const ON_N1 = "--constraint node.hostname==n1";
const VOLUME = "--mount source=data,target=/data";

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
});
afterEach(() => swarm[Symbol.asyncDispose]());

const skep = (line: string) => swarm.skep(line);
const { refusal, succeed } = checkedCommands(skep);

function file(deploy: string, { image = "v1", name = "db" } = {}): string {
  const service = `{ image: ${image}, volumes: ["data:/data"], deploy: { ${deploy} } }`;
  return `{ services: { ${name}: ${service} }, volumes: { data: {} } }`;
}

function on(host: string): string {
  return `placement: { constraints: [node.hostname==${host}] }`;
}

/** @returns the error of a deployment that must leave the services as they are */
async function refusedDeployment(compose: string, flags = ""): Promise<string> {
  const before = swarm.api.store.committed.services();
  const { status, stderr } = await swarm.deploy(compose, flags);
  expect(status, stderr).toBe(1);
  expect(swarm.api.store.committed.services()).toEqual(before);
  return stderr;
}

test.each(["failure_action: rollback", "failure_action: continue", "order: start-first"])(
  "a deployment is refused if the successor's node cannot take its volume, with %s",
  async (keys) => {
    // These nodes report no details of their volumes, like those of a release that cannot move one.
    await swarm.deploy(file(on("n1")));
    expect(await refusedDeployment(file(`${on("n2")}, update_config: { ${keys} }`))).toContain(
      "taking the volume shop_data along would fail: no node can take the volume shop_data and its services: node n2 needs a newer release of Skep",
    );
  },
);

test("members of a replicated volume need nodes of their own", async () => {
  const members = (count: number) =>
    file(`replicas: ${count}, labels: [skep.volumes.replicated=true]`);
  expect(await refusedDeployment(members(4))).toContain("needs 4 nodes");
  expect(await swarm.deploy(members(3))).toMatchObject({ status: 0 });
});

test.each([
  ["another mode", file(`mode: global, ${on("n1")}`, { image: "missing" }), "n1 cannot create"],
  ["another name", file("", { image: "missing", name: "pg" }), "n1 cannot create"],
  ["another name and no node", file(on("n9"), { name: "pg" }), "none of its tasks can start"],
])(
  "a service is not removed for a successor with %s that cannot start",
  async (_, compose, error) => {
    await swarm.deploy(file(on("n1")));
    expect(await refusedDeployment(compose, "--prune")).toContain(error);
  },
);

test("the check of an image outlasts the lease of its task, until the timeout", async () => {
  await swarm.deploy(file(on("n1")));
  swarm.hosts.disconnect(swarm.nodeId("n1"));
  const error = await refusedDeployment(file(`mode: global, ${on("n1")}`), "--timeout 70s");
  expect(error).toContain("has not got the image in time");
  // The silent host still has the tasks of the service and of the one check.
  expect(swarm.api.store.committed.tasks()).toHaveLength(2);
});

test.each(["manager1", "n1", "n2"])(
  "an image is checked on each node, also on %s",
  async (node) => {
    await swarm.deploy(file(on("n1")));
    swarm.hosts.disconnect(swarm.nodeId(node));
    const error = await refusedDeployment(file("mode: global"), "--timeout 10s");
    expect(error).toContain(`${node} has not got the image in time`);
  },
);

test("an update on a paused node advises its activation", async () => {
  await succeed(`${CREATE} ${ON_N1} ${VOLUME} v1`);
  await succeed("node update --availability pause n1");
  await runAdvice(await refusal("service update --env-add A=1 db"), "node update", skep);
  await succeed("service update db");
});

test.each([
  { earlier: "n1", state: "running" },
  { earlier: "manager1", state: "shutdown" },
])(
  "with release 0.4.0 on $earlier, a missing image leaves the old task $state",
  async ({ earlier, state }) => {
    const { managerId: nodeId, store } = swarm.api;
    const manager = { memberId: "1.0", address: "" };
    await store.update((tx) => tx.apply({ kind: "set-manager", nodeId, manager }));
    await swarm.report(earlier, { Release: { StateFormat: 9 } });
    await succeed(`${CREATE} ${ON_N1} v1`);
    const [old] = swarm.api.store.committed.tasks();
    await refusal("service update --no-resolve-image --image missing db");
    expect(swarm.api.store.committed.task(old!.id)?.desired).toBe(state);
  },
);
