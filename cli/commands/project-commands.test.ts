// `skep ps`, `logs`, `restart` and the short names of `exec` and `cp`, in a simulated swarm.
import { afterEach, beforeEach, expect, test } from "vitest";

import type { SkepRun } from "../../test/setup/run-skep.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

const FILE = `
name: shop
services:
  web:
    image: web
    ports: ["8080:80"]
    depends_on: { migrate: { condition: service_completed_successfully } }
    deploy: { replicas: 2 }
  migrate: { image: once }
  seed: { image: once, deploy: { restart_policy: { condition: none } } }
  crawler: { image: web, deploy: { replicas: 0 } }
  cli: { image: cli, profiles: [tools] }
`;
const IN_PROJECT = {
  env: { COMPOSE_FILE: "/app/compose.yaml" },
  files: { "/app/compose.yaml": FILE.replace("image: web", "image: ${UNSET:?}") },
};

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
  expect(await swarm.deploy(FILE, "-d")).toMatchObject({ status: 0 });
  await swarm.clock.advance(5_000);
});
afterEach(() => swarm[Symbol.asyncDispose]());

const skep = (line: string): Promise<SkepRun> => swarm.skep(line, IN_PROJECT);
const idsOf = async (name: string): Promise<string[]> =>
  (await swarm.tasks(`shop_${name}`)).map(({ ID }) => ID);

test("ps shows the current tasks, and why one restarts", async () => {
  await skep("restart web");
  expect((await skep("ps --format {{.Name}},{{.Ports}} web")).stdout).toBe(
    "web.1,*:8080->80/tcp\nweb.2,*:8080->80/tcp\n",
  );
  expect((await skep("ps -aq web")).stdout.trim().split("\n")).toHaveLength(4);
  expect((await swarm.skep("ps -p shop --services")).stdout).toBe("crawler\nmigrate\nseed\nweb\n");
  await skep("service update -d --no-resolve-image --image crash shop_web");
  await swarm.clock.advance(3_000);
  expect((await skep("ps web")).stdout).toContain("non-zero exit (1)");
});

test("ps names tasks by slot or host", async () => {
  await swarm.deploy(`${FILE}  agent: { image: web, deploy: { mode: global } }`, "-d");
  await swarm.clock.advance(5_000);
  expect((await skep("ps --format {{.Name}} agent crawler migrate")).stdout).toBe(
    "agent.manager1\nagent.n1\nagent.n2\nmigrate.1\n",
  );
  expect((await skep("ps -q crawler")).stdout).toBe("");
});

test("restart waits for new tasks, and runs a migration only if it is named", async () => {
  const [web, migrate, seed] = [await idsOf("web"), await idsOf("migrate"), await idsOf("seed")];
  expect(await skep("restart")).toMatchObject({ status: 0, stderr: "" });
  const replaced = (await swarm.tasks("shop_web")).filter(({ ID }) => !web.includes(ID));
  expect(replaced.map(({ Status }) => Status.State)).toEqual(["running", "running"]);
  expect([await idsOf("migrate"), await idsOf("seed")]).toEqual([migrate, seed]);
  expect(await skep("restart migrate")).toMatchObject({ status: 0 });
  expect(await idsOf("migrate")).not.toEqual(migrate);
});

test("restart does not hold at canaries, and promotes none of another version", async () => {
  await skep("service update --label-add skep.canary=1 shop_web");
  expect(await skep("restart web")).toMatchObject({ status: 0 });
  expect((await swarm.service("shop_web")).UpdateStatus?.State).toBe("completed");
  await skep("service update --env-add A=1 shop_web");
  expect(await skep("restart")).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("shop_web has an unfinished update"),
  });
});

test.each([
  ["logs wbe", "stack shop has no service wbe (it has crawler, migrate, seed, web)"],
  ["logs web.3", "web has no task web.3 (it has web.1, web.2)"],
  ["logs --index 1 web.2", "--index needs one service"],
  ["logs --index 1", "--index needs one service"],
  ["ps -p other", "stack other is not deployed"],
  ["exec web.3 sh", "shop_web has no running replica 3"],
  ["port-forward web.3 80", "shop_web has no running replica 3"],
  ["exec migrate sh", "shop_migrate has no running task"],
  ["exec cli sh", "stack shop has no service cli (it has crawler, migrate, seed, web)"],
  ["cp - web:/", "choose it with --index"],
])("%s says what is wrong", async (line, message) => {
  const { status, stderr } = await skep(line);
  expect(stderr).toContain(message);
  expect(status).not.toBe(0);
});

test("a full name keeps its meaning in the folder of a project", async () => {
  await swarm.api.create("migrate", { Mode: { Replicated: { Replicas: 0 } } });
  expect((await skep("exec migrate sh")).stderr).toMatch(/add -p shop\nservice migrate has no/);
  expect((await skep("exec -p shop migrate sh")).stderr).toMatch(/^service shop_migrate has no/);
});

test.each([
  ["run c", "cli\t\ncrawler\t\n:space\n"],
  ["logs -p shop c", "crawler\t\n:space\n"],
  ["cp w", "web:\t\n:no-space\n"],
  ["cp ./w", ":files\n"],
])("%s is completed", async (line, stdout) => {
  expect(await skep(`__complete ${line}`)).toEqual({ status: 0, stdout, stderr: "" });
});
