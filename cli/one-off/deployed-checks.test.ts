// What `skep run` refuses or points out. The simulated swarm has no containers, so it detaches.
import { afterEach, beforeEach, expect, test } from "vitest";

import { ReleasedProject, web } from "../../test/setup/released-project.js";

let shop: ReleasedProject;
beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

const SILENT = { status: 0, stderr: "" };
const run = (words: string) => shop.swarm.skep(`run -d -p myshop ${words}`);

async function deployWithVolume(keys: string): Promise<void> {
  await shop.deployed(`${web("web", keys)}volumes: { data: {} }`, "--detach");
  await shop.swarm.clock.advance(5_000);
}

test.each(["web", "web --", "--build web"])("`run %s` starts no second server", async (words) => {
  await deployWithVolume("volumes: [data:/data]");
  expect(await run(words)).toMatchObject({
    status: 125,
    stderr: expect.stringMatching(/writes to myshop_data.*to insist/),
  });
  expect(shop.swarm.api.store.committed.services()).toHaveLength(1);
});

test.each([
  ["web serve", "volumes: [data:/data]"],
  ["--entrypoint sh web", "volumes: [data:/data]"],
  ["web", "volumes: [data:/data:ro]"],
  ["web", "volumes: [data:/data], deploy: { replicas: 0 }"],
  ["web", "volumes: [data:/data], deploy: { mode: replicated-job }"],
])("`run %s` is allowed with %s", async (words, keys) => {
  await deployWithVolume(keys);
  expect(await run(words)).toMatchObject(SILENT);
});

test("it says that it takes the spec of canaries, while they hold", async () => {
  for (const tag of [1, 2])
    await shop.deployed(web(`web:${tag}`, "deploy: { labels: { skep.canary: '1' } }"));
  expect((await run("web")).stderr).toContain("holds at canaries");
  await shop.output("service abort myshop_web");
  expect(await run("web")).toMatchObject(SILENT);
});

test("it says that a job is of an undone release, until the next deployment", async () => {
  const needs = "depends_on: { migrate: { condition: service_completed_successfully } }";
  const file = (tag: number, step: number): string =>
    `${web(`web:${tag}`, needs)}  migrate: { image: once, command: "${step}", restart: "no" }`;
  for (const tag of [1, 2]) await shop.deployed(file(tag, tag));
  await shop.output("rollback -p myshop");
  expect((await run("migrate")).stderr).toContain("undone release 2");
  expect(await run("web")).toMatchObject(SILENT);
  await shop.deployed(file(4, 2));
  expect(await run("migrate")).toMatchObject(SILENT);
  await shop.output("rollback -p myshop 3");
  expect((await run("migrate")).stderr).toContain("undone release 4");
  await shop.output("rollback -p myshop 2");
  expect(await run("migrate")).toMatchObject(SILENT);
});
