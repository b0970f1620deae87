/** `skepd --join-from`: hosts form a cluster without a user, and replace each other. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";

import { eventuallyPasses } from "../eventually.js";
import { nodesOf, workerToken } from "../nodes.js";
import { SkepdProcess } from "../skepd-process.js";

/** As a shared mount. */
let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "skep-join-"));
  await writeFile(join(folder, "new-cluster"), "");
});
afterEach(async () => {
  await rm(folder, { recursive: true });
});

/** Stopped and removed after the test. */
async function start(hostname: string, role: string, ...flags: string[]): Promise<SkepdProcess> {
  const joining = ["--join-from", folder, "--join-role", role, ...flags];
  const skepd = await SkepdProcess.start({ engine: "process", hostname, flags: joining });
  onTestFinished(() => skepd[Symbol.asyncDispose]());
  return skepd;
}

async function expectReady(manager: SkepdProcess, names: readonly string[]): Promise<void> {
  await eventuallyPasses(async () => {
    const nodes = await nodesOf(manager);
    expect(nodes.map((node) => node.replace(/^(Leader|Reachable) /, "")).sort()).toEqual(
      names.map((name) => `${name} Ready`),
    );
  });
}

test("three managers and two workers start together, and another one after a rotation", async () => {
  const names = ["m1", "m2", "m3", "w1", "w2"];
  const hosts = await Promise.all(
    names.map((name) => start(name, name.startsWith("m") ? "manager" : "worker")),
  );
  const manager = hosts[0]!;
  await expectReady(manager, names);

  const token = await workerToken(manager, "--rotate");
  await eventuallyPasses(async () => {
    expect(await readFile(join(folder, "worker.yaml"), "utf8")).toContain(token);
  });
  await start("w3", "worker");
  await expectReady(manager, [...names, "w3"]);
});

/** Six elections, joins and removals take three minutes on a machine with two busy cores. */
const SIX_REPLACEMENTS = { timeout: 10 * 60_000 };

test("six managers are replaced one by one, and no write is lost", SIX_REPLACEMENTS, async () => {
  const names = ["m1", "m2", "m3"];
  const hosts = await Promise.all(names.map((name) => start(name, "manager")));
  await expectReady(hosts[0]!, names);
  // A killed daemon closes its connections: by default it could return within 30 s.
  await hosts[0]!.skep.output(["swarm", "update", "--session-limit", "1s"]);

  for (let round = 0; round < 6; round++) {
    const lost = round % names.length;
    const left = hosts[(lost + 1) % names.length]!;
    await hosts[lost]!.kill();
    await eventuallyPasses(async () => {
      await left.skep.output(["network", "create", `written-${round}`]);
    });
    hosts[lost] = await start(names[lost]!, "manager");
    await expectReady(left, names);
  }
  const networks = await hosts[0]!.skep.output(["network", "ls", "--format", "{{.Name}}"]);
  expect(networks.match(/written-\d/g)?.sort()).toEqual(
    Array.from({ length: 6 }, (_, round) => `written-${round}`),
  );
});

test("a node that is up is not replaced, and the reason is shown", async () => {
  const manager = await start("m1", "manager");
  const old = await start("w1", "worker");
  await expectReady(manager, ["m1", "w1"]);
  await manager.skep.output(["swarm", "update", "--session-limit", "1s"]);
  await start("w2", "worker", "--replaces", "w1");
  const warning = "WARNING: w2 does not replace w1 yet: w1 is not down";
  await eventuallyPasses(async () => {
    expect((await manager.skep.run(["node", "ls"])).stderr.trim()).toBe(warning);
  });
  expect((await manager.skep.run(["info"])).stderr).toContain(warning);

  await old.kill();
  await expectReady(manager, ["m1", "w2"]);
});
