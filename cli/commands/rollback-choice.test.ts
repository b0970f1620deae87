// Which release `skep rollback` chooses after failures, aborted updates and changes by hand.
import { afterEach, beforeEach, expect, test } from "vitest";

import { ReleasedProject, web } from "../../test/setup/released-project.js";

let shop: ReleasedProject;
beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

test("goes back past rollbacks that differ only in the migration that they left", async () => {
  const needs = "depends_on: { migrate: { condition: service_completed_successfully } }";
  const file = (tag: number, job: string): string =>
    `${web(`web:${tag}`, needs)}  migrate: { image: ${job}, command: "${tag}", restart: "no" }`;
  for (const tag of [1, 2]) await shop.deployed(file(tag, "once"));
  for (const tag of [3, 4, 5])
    expect((await shop.deploy(file(tag, "crash"), "--rollback")).stderr).toContain("rolled back");
  await shop.output("rollback -p myshop");
  expect(await shop.image()).toBe("web:1");
  expect((await shop.swarm.skep("rollback -p myshop")).stderr).toContain("no earlier release");
});
