// What the commands say and do where the content of a volume is at stake, in a simulated swarm.
import { describe, expect, test } from "vitest";

import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

const DB = "service create -q --no-resolve-image --name db --mount source=data,target=/data";

async function nodeOf(swarm: SimulatedSwarm, service: string): Promise<string> {
  const line = `service ps -f desired-state=running --format {{.Node}} ${service}`;
  return (await swarm.skep(line)).stdout.trim();
}

async function withDatabaseOnN1(): Promise<SimulatedSwarm> {
  const swarm = await SimulatedSwarm.start();
  await swarm.report("n1", { Volumes: { data: "db.1" } });
  await swarm.skep(`${DB} db`);
  expect(await nodeOf(swarm, "db")).toBe("n1");
  return swarm;
}

function stack(one: string, other: string): string {
  return `
services:
  one: { image: one, volumes: ["data:/data"], deploy: { ${one} } }
  other: { image: other, volumes: ["data:/data"], deploy: { ${other} } }
volumes: { data: }`;
}

const on = (node: string): string => `placement: { constraints: [node.hostname==${node}] }`;

describe("start-first with a named volume", () => {
  const WARNING =
    /order start-first, .* write to volume "\w*data" at the same time.* Use stop-first/;

  test("is a warning of the API, of plans and of a deployment", async () => {
    await using swarm = await withDatabaseOnN1();
    const update = "--update-order start-first db";
    const compose = `
services: { db: { image: db, volumes: ["data:/d"], deploy: { update_config: { order: start-first } } } }
volumes: { data: }`;
    const runs = [
      await swarm.skep(`service plan update ${update}`),
      await swarm.skep(`service update -d ${update}`),
      await swarm.deploy(compose, "--plan"),
      await swarm.deploy(compose),
    ];
    for (const { status, stderr } of runs)
      expect([status, stderr]).toEqual([0, expect.stringMatching(WARNING)]);
  });

  test("is none if the volume is only read", async () => {
    await using swarm = await SimulatedSwarm.start();
    const { stderr } = await swarm.skep(`${DB},readonly --update-order start-first db`);
    expect(stderr).toBe("");
  });
});

describe("services that share a volume", () => {
  test.each([
    ["", ""],
    [on("n2"), ""],
    ["", on("n2")],
  ])("run on one node: { %s } and { %s }", async (one, other) => {
    await using swarm = await SimulatedSwarm.start();
    expect(await swarm.deploy(stack(one, other), "--detach")).toMatchObject({ stderr: "" });
    await swarm.clock.advance(5_000);
    const nodes = [await nodeOf(swarm, "shop_one"), await nodeOf(swarm, "shop_other")];
    expect(nodes).toEqual([expect.stringMatching(/\w/), nodes[0]]);
  });

  test.each([
    [on("n1"), on("n2"), "their constraints allow no common node"],
    [
      "replicas: 2, labels: [skep.volumes.stay=true]",
      "",
      "only services with one replica are placed together",
    ],
    ["mode: global", "", "only services with one replica are placed together"],
  ])("get a warning: { %s } and { %s }", async (one, other, reason) => {
    await using swarm = await SimulatedSwarm.start();
    expect(await swarm.deploy(stack(one, other))).toMatchObject({
      status: 0,
      stderr: `shop_one and shop_other mount volume "shop_data", but each host has its own: ${reason}.\n`,
    });
  });
});

describe("two copies of a volume", () => {
  async function restart(swarm: SimulatedSwarm): Promise<void> {
    for (const replicas of [0, 1]) {
      await swarm.skep(`service scale -d db=${replicas}`);
      await swarm.clock.advance(10_000);
    }
  }

  test("the restored one wins, also after the old host has returned", async () => {
    await using swarm = await withDatabaseOnN1();
    await swarm.report("n1", {}, "down");
    await swarm.clock.advance(10_000);
    const RestoredVolumes = { data: new Date(swarm.clock.wallMs()).toISOString() };
    await swarm.report("n2", { Volumes: { data: "" }, RestoredVolumes });
    await swarm.clock.advance(10_000);
    expect(await nodeOf(swarm, "db")).toBe("n2");
    await swarm.report("n1", {}, "ready");
    await restart(swarm);
    expect(await nodeOf(swarm, "db")).toBe("n2");
  });

  test("the task waits and names them if Skep cannot know, until one is left", async () => {
    await using swarm = await SimulatedSwarm.start();
    for (const node of ["n1", "n2"]) await swarm.report(node, { Volumes: { data: "" } });
    await swarm.skep(`${DB} -d db`);
    await swarm.clock.advance(10_000);
    expect((await swarm.skep("service explain db")).stdout).toContain(
      'volume "data" has copies on n1 (restored, or made by hand) and n2 (restored, or made by hand)',
    );
    expect(await nodeOf(swarm, "db")).toBe("");
    await swarm.report("n1", { Volumes: {} });
    await swarm.clock.advance(10_000);
    expect(await swarm.tasks("db")).toMatchObject([
      { NodeID: swarm.nodeId("n2"), Status: { State: "running" } },
    ]);
  });
});

describe("the node of a volume", () => {
  test.each(["drain n1", "update --availability drain n1"])("%s names what stops", async (line) => {
    await using swarm = await withDatabaseOnN1();
    expect((await swarm.skep(`node ${line}`)).stderr).toMatch(
      /^db\.1 will stop until n1 is active again, because volume "data" is there/,
    );
  });

  test("is removed in a terminal only after a question, and the empty start is an event", async () => {
    await using swarm = await withDatabaseOnN1();
    await swarm.report("n1", {}, "down");
    const remove = (answer: string) =>
      swarm.skep("node rm --force n1", { answers: { "Remove n1? [y/N] (shown)": answer } });
    const effect = 'db.1 will start on another node without the content of volume "data" on n1.\n';
    expect(await remove("")).toMatchObject({ status: 1, stderr: `${effect}n1 was not removed\n` });
    expect(await remove("y")).toMatchObject({ status: 0, stderr: effect });
    await swarm.clock.advance(10_000);
    const until = Math.floor(swarm.clock.wallMs() / 1000) - 1;
    const { stdout } = await swarm.skep(`events --since 1 --until ${until}`);
    expect(stdout.split("\n").filter((line) => line.includes("empty"))).toEqual([
      expect.stringMatching(/db\.1.*data/),
    ]);
  });
});

test("`service explain` names the nodes that have the volume of another member", async () => {
  await using swarm = await SimulatedSwarm.start();
  await swarm.skep(`${DB} -d --replicas 4 --label skep.volumes.replicated=true db`);
  await swarm.clock.advance(5_000);
  const { stdout } = await swarm.skep("service explain db");
  expect(stdout).toContain("volume of another member on 3 nodes");
  for (const node of ["manager1", "n1", "n2"])
    expect(stdout).toMatch(new RegExp(`${node}\\b.*has volume "data" of another member`));
});
