// What the dry run says of successors that cannot start, and updates among earlier releases.
import { afterEach, beforeEach, expect, test } from "vitest";

import type { ServicePlan } from "../../../shared/docker-api/plan-and-explain.js";
import { deploymentRefusal } from "../../../shared/model/deployment-refusal.js";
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

async function planOf(line: string): Promise<ServicePlan> {
  const { stderr, stdout } = await skep(`service plan ${line.replace(" ", " --format json ")}`);
  expect(stdout, stderr).not.toBe("");
  return JSON.parse(stdout) as ServicePlan;
}

test.each([
  "--update-failure-action rollback",
  "--update-failure-action continue",
  "--update-order start-first",
])("a successor that cannot get to its volume is a reason to refuse, with %s", async (flags) => {
  await succeed(`${CREATE} ${ON_N1} ${VOLUME} ${flags} v1`);
  expect(deploymentRefusal([await planOf("update --env-add A=1 db")])).toBeUndefined();
  const plan = await planOf(
    "update --constraint-rm node.hostname==n1 --constraint-add node.hostname==n2 db",
  );
  expect(deploymentRefusal([plan])).toBe(
    'service db: a new task needs volume "data" on n1, which has node.hostname n1, not n2: run `skep service update --constraint-rm node.hostname==n1 db`, then `skep volume move --stop --to n2 data`, and try again',
  );
});

test("members of a replicated volume need nodes of their own", async () => {
  const create = `create --no-resolve-image --name db ${VOLUME} --label skep.volumes.replicated=true`;
  expect(deploymentRefusal([await planOf(`${create} --replicas 3 v1`)])).toBeUndefined();
  expect(deploymentRefusal([await planOf(`${create} --replicas 4 v1`)])).toContain("needs 4 nodes");
});

test("a new service without a node is refused only if another is removed for it", async () => {
  const plan = await planOf(
    "create --no-resolve-image --name db --constraint node.hostname==n9 v1",
  );
  expect(deploymentRefusal([plan])).toBeUndefined();
  expect(deploymentRefusal([plan], new Set(["db"]))).toContain("none of its tasks can start");
});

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
