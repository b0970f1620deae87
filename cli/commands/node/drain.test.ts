// The plan of a drain against the drain itself, in a simulated swarm.
import { afterEach, beforeEach, expect, test } from "vitest";

import type { DrainPlan } from "../../../shared/docker-api/maintenance.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

const EVERYWHERE = "--replicas 3 --replicas-max-per-node 1";
const VOLUME = "--mount source=data,target=/data";

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
});
afterEach(() => swarm[Symbol.asyncDispose]());

async function output(line: string): Promise<string> {
  const { status, stderr, stdout } = await swarm.skep(line);
  expect(status, stderr).toBe(0);
  return stdout.trim();
}

async function create(flags: string, image = "warms-up-3s"): Promise<void> {
  await output(
    `service create -d --no-resolve-image --health-cmd true --health-interval 1s --health-retries 99 --name app ${flags} ${image}`,
  );
  await swarm.clock.advance(10_000);
}

const replicas = () => output("service ls --format {{.Replicas}}");
const availability = (node: string) => output(`node inspect -f {{.Spec.Availability}} ${node}`);

test.each([
  ["--replicas 3", /^app.\d moves to another node$/, "3/3"],
  ["--replicas 3 --min-available 2", /^app.\d moves to another node$/, "3/3"],
  ["--update-order start-first", /^app.1 moves to another node$/, "1/1"],
  ["", /moves .*\n {2}INTERRUPTED: app is down until it has started/, "1/1"],
  ["--restart-condition none", /stops for good.*\n {2}INTERRUPTED: app is down, because/, "0/1"],
  ["--constraint node.hostname==n1", /stops and waits: .*constraint.*\n {2}INTERRUPTED/, "0/1"],
  ["--mode global", /^app.\w+ stops, because its service is global$/, "2/2"],
  [`${EVERYWHERE} --min-available 2`, /^app.\d stops and waits: .*$/, "2/3"],
])("the plan for a service with '%s' comes true", async (flags, plan, after) => {
  await create(flags);
  const node = (await swarm.tasks("app"))[0]!.NodeID!;
  expect((await output(`node drain --plan ${node}`)).replace(/^Plan.*\s+/, "")).toMatch(plan);
  expect(await availability(node)).toBe("active");
  expect(await output(`node drain --wait ${node}`)).toMatch(/: drained$/);
  expect(await replicas()).toContain(after);
  expect(await output(`node ps --format {{.CurrentState}} ${node}`)).not.toContain("Running");
});

test.each([
  ["--min-available 2", "n1 n2", /needs 2 ready tasks, and has 2/, "--ignore-min-available"],
  ["--update-order start-first", "n1", /stops only once its replacement runs/, "--deadline 5s"],
])(
  "with %s, a drain of %s that would never end is refused",
  async (flags, nodes, reason, remedy) => {
    await create(`${EVERYWHERE} ${flags}`);
    const { status, stderr } = await swarm.skep(`node drain --wait ${nodes}`);
    expect([status, stderr]).toEqual([1, expect.stringMatching(reason)]);
    expect(stderr).toContain(remedy.split(" ")[0]);
    expect(await availability("n1")).toBe("active");
    await output(`node drain --wait ${remedy} ${nodes}`);
  },
);

test("a service that was broken before is not waited for", async () => {
  await create("--replicas 3", "sick");
  expect(await output("node drain --wait n1")).not.toContain("INTERRUPTED");
});

test("a wait that is over says what is missing", async () => {
  await create("--replicas 3", "warms-up-8s");
  expect(await swarm.skep("node drain --wait --timeout 2s n1")).toMatchObject({
    status: 1,
    stderr: "n1: gave up after 2 s: the service app has 2 of 3 ready tasks\n",
  });
});

test("a single volume interrupts its service, or moves to a node that stays", async () => {
  for (const name of ["manager1", "n2"]) await swarm.report(name, { VolumeDetails: {} });
  await swarm.report("n1", { Volumes: { data: "app.1" } });
  await create(VOLUME);
  expect(await output("node drain --plan n1")).toMatch(
    /volume "data" .*\n {2}INTERRUPTED: app is down, /,
  );
  for (const [other, target] of [
    ["n2", "manager1"],
    ["manager1", "n2"],
  ] as const)
    expect(await output(`node drain --plan --take-volumes n1 ${other}`)).toMatch(
      new RegExp(`data moves to ${target}\n.*app.1 moves.*\n.*until it has started`),
    );
  const { stderr } = await swarm.skep("node drain --take-volumes n1 n2 manager1");
  expect(stderr).toMatch(/data cannot be taken along: .*no other node/);
});

test("a volume counts as a member's only if it is declared replicated, and the others pass a check and keep the minimum", async () => {
  for (const [index, name] of ["n1", "n2", "manager1"].entries())
    await swarm.report(name, { Volumes: { data: `app.${index + 1}` } });
  await create(`${EVERYWHERE} ${VOLUME}`);
  const members = async (...Nodes: string[]) =>
    (
      (await swarm.api.post("/skep/v1/drain/plan", { Nodes, IgnoreMinAvailable: true }))
        .json as DrainPlan
    ).Members.length;
  expect(await members("n1")).toBe(0);
  await output("service update -d --min-available 2 app");
  expect(await members("n1")).toBe(0);
  await output("service update -d --label-add skep.volumes.replicated=true app");
  expect(await members("n1")).toBe(0);
  await output("service update --ready-port 8008 --ready-path /synced app");
  expect([await members("n1"), await members("n1", "n2")]).toEqual([1, 0]);
  await swarm.report("n2", {}, "down");
  expect([await members("n1"), await members("n2")]).toEqual([0, 1]);
});

test("a drain waits for the tasks of a node that has just returned, and is not refused", async () => {
  await create(`${EVERYWHERE} --min-available 2`);
  for (const state of ["disconnected", "ready"] as const) {
    await swarm.report("n2", {}, state);
    await swarm.clock.advance(2_000);
  }
  expect(await output("node drain --wait n1")).toMatch(/: drained$/);
  expect(await replicas()).toContain("2/3");
});

test("a drain that returns at once says that a minimum holds it back", async () => {
  await create(`${EVERYWHERE} --min-available 2`);
  expect(await swarm.skep("node drain n1")).toMatchObject({ status: 0, stderr: "" });
  await swarm.clock.advance(10_000);
  expect(await swarm.skep("node drain n2")).toMatchObject({
    status: 0,
    stdout: "n2\n",
    stderr: expect.stringMatching(/^The drain waits: service app needs 2 ready tasks/),
  });
});
