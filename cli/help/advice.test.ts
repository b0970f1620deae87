/** Runs what refusals and results advise, as printed. `cli/commands/volume/advice.slow.test.ts` does so for volumes. */
import { afterEach, beforeEach, expect, test } from "vitest";

import { checkedCommands, runAdvice } from "../../test/setup/advice.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

const CREATE = "service create --no-resolve-image --update-monitor 1ms";

let swarm: SimulatedSwarm;

const skep = (line: string) => swarm.skep(line, { input: "other content" });
const { refusal, succeed } = checkedCommands(skep);

async function images(service: string): Promise<string[]> {
  await swarm.clock.advance(20_000);
  return (await swarm.tasks(service))
    .filter(({ Status }) => ["complete", "running"].includes(Status.State))
    .map(({ Spec }) => Spec.ContainerSpec?.Image ?? "");
}

let bystanders: unknown;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
  await succeed(`${CREATE} --name bystander --constraint node.role==manager other:1`);
  bystanders = await swarm.tasks("bystander");
});
afterEach(async () => {
  const tasks = await swarm.tasks("bystander");
  await swarm[Symbol.asyncDispose]();
  expect(tasks).toEqual(bystanders);
});

test.each([
  ["promote", "web:2"],
  ["abort", "web:1"],
])("a hold at canaries ends with service %s", async (verb, image) => {
  await succeed(`${CREATE} --name web --replicas 2 --canary 1 web:1`);
  const update = await succeed("service update --no-resolve-image --image web:2 web");
  expect(await refusal("service rebalance web")).toContain(`\`skep service ${verb} web\``);
  await runAdvice(update, `service ${verb}`, skep);
  expect(await images("web")).toEqual([image, image]);
});

test("a service is scaled below its minimum", async () => {
  await succeed(`${CREATE} --name db --replicas 3 --min-available 2 db:1`);
  await runAdvice(await refusal("service update --replicas 1 db"), "service scale", skep);
  expect(await images("db")).toEqual(["db:1"]);
});

test("a node is removed although a minimum needs its task", async () => {
  await succeed(`${CREATE} --name db --constraint node.hostname==n1 --min-available 1 db:1`);
  await runAdvice(await refusal("node rm --force n1"), "node rm", skep);
  expect(await succeed("node ls --format {{.Hostname}}")).toBe("manager1\nn2\n");
});

test("a full network gets a subnet", async () => {
  await succeed("network create --driver overlay --subnet 10.9.0.0/29 small");
  await succeed(`${CREATE} --detach --name web --network small --replicas 8 web:1`);
  expect((await images("web")).length).toBeLessThan(8);
  await runAdvice(await succeed("service explain web"), "network update", skep, {
    CIDR: "10.9.1.0/24",
  });
  expect(await images("web")).toHaveLength(8);
});

test.each(["secret", "config"])("a %s that is in use is taken out of its service", async (kind) => {
  await succeed(`${kind} create key -`);
  await succeed(`${CREATE} --name web --${kind} key web:1`);
  await runAdvice(await refusal(`${kind} rm key`), "service update", skep, { SERVICE: "web" });
  await succeed(`${kind} rm key`);
});

test.each(["secret", "config"])(
  "a %s of another stack gets the deployment's data",
  async (kind) => {
    await swarm.skep(`${kind} create key -`, { input: "content" });
    const compose = `
services: { web: { image: web, ${kind}s: [key] } }
${kind}s: { key: { name: key, file: ./key } }`;
    const deploy = () => swarm.deploy(compose, "", { "/app/key": "other content" });
    await runAdvice((await deploy()).stderr, `${kind} rotate`, skep, { FILE: "-" });
    expect(await deploy()).toMatchObject({ status: 0 });
  },
);

test("a rollback to an unknown release lists the known ones", async () => {
  await swarm.deploy("services: { web: { image: web } }");
  const { stdout } = await runAdvice(await refusal("rollback -p shop 7"), "history", skep);
  expect(stdout).toMatch(/^1 /m);
});

test("the drill's remedy spreads a service", async () => {
  const { managerId: nodeId, members } = swarm.api;
  const names = { memberId: "1.0", nodeId, hostname: "manager1", address: "" };
  members.push({ ...names, role: "leader", reachability: "reachable" });
  await succeed("node update --availability pause n2");
  const image = `registry.test/web@sha256:${"0".repeat(64)}`;
  await succeed(`${CREATE} --name web --replicas 2 --constraint node.role==worker ${image}`);
  await succeed("node update --availability active n2");
  await runAdvice((await skep("drill n1")).stdout, "service rebalance", skep);
  expect((await skep("drill n1")).stdout).not.toContain("skep service rebalance");
});

test.each(["secret", "config"])("a %s whose name is taken gets the new content", async (kind) => {
  await swarm.skep(`${kind} create key -`, { input: "content" });
  await runAdvice(await refusal(`${kind} create key -`), `${kind} rotate`, skep, { FILE: "-" });
  const state = swarm.api.store.committed;
  const stored = kind === "secret" ? state.secretByName("key") : state.configByName("key");
  expect(stored?.data).toBe(btoa("other content"));
});

test("a manager is demoted before its removal", async () => {
  await succeed("node promote n1");
  await runAdvice(await refusal("node rm --force n1"), "node demote", skep);
  await succeed("node rm --force n1");
});

test("an unreachable manager that prevents an upgrade is removed", async () => {
  await succeed("node promote n1");
  const member = (hostname: string) => ({
    memberId: hostname,
    nodeId: swarm.nodeId(hostname),
    hostname,
    address: "",
  });
  swarm.api.members.push(
    { ...member("manager1"), role: "leader", reachability: "reachable" },
    { ...member("n1"), role: "follower", reachability: "unreachable" },
  );
  const obstacle = await refusal("swarm upgrade --check");
  await runAdvice(obstacle, "node demote", skep);
  await runAdvice(obstacle, "node rm", skep);
  expect(await succeed("node ls --format {{.Hostname}}")).toBe("manager1\nn2\n");
});

test("the nodes get public addresses for an address job", async () => {
  const deploy = () => swarm.deploy('services: { dns: { image: once, x-schedule: "@routers" } }');
  const { stderr } = await deploy();
  for (const [index, node] of ["manager1", "n1", "n2"].entries())
    await runAdvice(stderr, "node update", skep, { ADDRESS: `203.0.113.${index + 1}`, NODE: node });
  await succeed("service rm shop_dns");
  expect(await deploy()).toMatchObject({
    status: 0,
    stderr: expect.not.stringContaining("no public address is known"),
  });
});
