// The lists of `skep stack`, and `rm`, in a simulated swarm with two stacks.
import { expect, test } from "vitest";

import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

const COMPOSE = "services: { web: { image: nginx }, db: { image: postgres } }";

async function twoStacks(): Promise<SimulatedSwarm> {
  const swarm = await SimulatedSwarm.start();
  for (const stack of ["shop", "blog"])
    await swarm.skep(`stack deploy --resolve-image never -c - ${stack}`, {
      files: { "-": COMPOSE },
    });
  return swarm;
}

test("ls counts the services of each stack", async () => {
  await using swarm = await twoStacks();
  expect((await swarm.skep("stack ls")).stdout).toBe(
    "NAME      SERVICES\nblog      2\nshop      2\n",
  );
  expect((await swarm.skep("stack ls --format {{.Name}}:{{.Services}}")).stdout).toBe(
    "blog:2\nshop:2\n",
  );
});

test("services and ps show the tables of a service, for this stack only", async () => {
  await using swarm = await twoStacks();
  expect((await swarm.skep("stack services -f name=shop_web shop")).stdout).toMatch(
    /^ID +NAME +MODE +REPLICAS +IMAGE +PORTS\n\w+ +shop_web +replicated +1\/1 .*\n$/,
  );
  const tasks = await swarm.skep("stack ps shop");
  expect(tasks.stdout).toMatch(/^ID +NAME +IMAGE +NODE +DESIRED STATE/);
  expect(tasks.stdout).toMatch(/ shop_web\.1 +nginx:latest /);
  expect(tasks.stdout + (await swarm.skep("stack services shop")).stdout).not.toContain("blog");
});

test("rm removes services before the networks that they use", async () => {
  await using swarm = await twoStacks();
  expect(await swarm.skep("stack rm shop")).toEqual({
    status: 0,
    stdout: "Removing service shop_db\nRemoving service shop_web\nRemoving network shop_default\n",
    stderr: "",
  });
  expect((await swarm.skep("stack ls --format {{.Name}}")).stdout).toBe("blog\n");
});

test("a stack that does not exist", async () => {
  await using swarm = await SimulatedSwarm.start();
  const outcomes = await Promise.all(
    ["services", "ps", "logs", "rm"].map((verb) => swarm.skep(`stack ${verb} none`)),
  );
  expect(outcomes.map(({ status, stderr }) => [status, stderr.toLowerCase()])).toEqual([
    [0, "nothing found in stack: none\n"],
    [1, "nothing found in stack: none\nrun 'skep stack ls' to see which exist.\n"],
    [1, "nothing found in stack: none\nrun 'skep stack ls' to see which exist.\n"],
    [0, "nothing found in stack: none\n"],
  ]);
});
