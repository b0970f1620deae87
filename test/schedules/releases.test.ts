// Deployments and rollbacks that add, change or remove a schedule, in a simulated swarm.
import { afterEach, beforeEach, expect, test } from "vitest";

import { comparableSpec } from "../../shared/model/comparable-spec.js";
import { ReleasedProject, web } from "../setup/released-project.js";

let shop: ReleasedProject;
beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

test("a change to a schedule and back keeps the volume and its policy", async () => {
  const deploy = async (keys: string) => {
    const service = web("web:1", `volumes: [data:/data], ${keys}`);
    const run = await shop.deploy(`${service}volumes: { data: { x-backup: { keep: 3 } } }`);
    await shop.swarm.clock.advance(20_000);
    return run;
  };
  await deploy("deploy: { placement: { constraints: [node.hostname==n2] } }");
  const scheduled = await deploy('x-schedule: "@yearly"');
  expect(scheduled).toMatchObject({ status: 0 });
  expect(scheduled.stdout).toContain(
    "recreate service myshop_web\n    ~ deploy.mode: replicated → replicated-job\n",
  );
  expect(scheduled.stderr).not.toContain("loses");
  expect(await deploy("")).toMatchObject({ status: 0 });
  expect(await shop.swarm.tasks("myshop_web")).toMatchObject([{ NodeID: shop.swarm.nodeId("n2") }]);
  const { Labels } = (await shop.service("web")).Spec;
  expect(Labels).toMatchObject({ "skep.backup.myshop_data.keep": "3" });
});

test.each([
  ["a new schedule", "image: a", "image: once, x-schedule: '@daily'"],
  ["a changed job", "image: once, x-schedule: '@daily'", "image: b, x-schedule: '@weekly'"],
])("a rollback takes back %s", async (_, first, second) => {
  const spec = async (): Promise<unknown> => comparableSpec((await shop.service("a")).Spec);
  await shop.deployed(`services: { a: { ${first} } }`);
  const before = await spec();
  await shop.deployed(`services: { a: { ${second} } }`, "--detach");
  await shop.swarm.clock.advance(30_000);
  await shop.output("rollback -p myshop");
  expect(await spec()).toEqual(before);
});

test("a rollback removes a migration that has since got a schedule", async () => {
  const file = (tag: number, keys: string): string =>
    `${web(`web:${tag}`)}  migrate: { command: "${tag}", ${keys} }`;
  await shop.deployed(file(1, "image: once, deploy: { mode: replicated-job }"));
  await shop.deployed(file(2, "image: slow, x-schedule: '@daily'"));
  await shop.output("rollback -p myshop");
  expect(shop.state.serviceByName("myshop_migrate")).toBeUndefined();
});
