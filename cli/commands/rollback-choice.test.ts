// Which release `skep rollback` chooses after failures, aborted updates and changes by hand.
import { afterEach, beforeEach, expect, test } from "vitest";

import { runAdvice } from "../../test/setup/advice.js";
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
  for (const tag of [3, 4, 5]) {
    await shop.deploy(file(tag, "crash"), "--rollback=false");
    await shop.output("rollback -p myshop");
  }
  await shop.output("rollback -p myshop");
  expect(await shop.image()).toBe("web:1");
  expect((await shop.swarm.skep("rollback -p myshop")).stderr).toMatch(
    /no earlier release .* that no rollback has undone/,
  );
});

async function changeByHand(name: string): Promise<void> {
  await shop.output(`service update -d --env-add DEBUG=1 myshop_${name}`);
  await shop.swarm.clock.advance(60_000);
}

const plan = (): Promise<string> => shop.output("rollback -p myshop --plan");

test("a change by hand does not turn a failed release into one that has worked", async () => {
  await shop.deployed(web("web:1"));
  await shop.deploy(web("web:2", "x-route: shop.test:80"), "--rollback=false");
  await changeByHand("web");
  // A refused deployment stores the found stack, and the next one finds the same.
  await shop.deploy(`${web("web", "secrets: [key]")}secrets: { key: { external: true } }`);
  const { stderr } = await shop.deploy(web("missing"), "--rollback");
  expect(await plan()).toContain("to release 1 ");
  expect(stderr).toMatch(/again, run: .* 3\n.*succeeded, run: skep rollback -p myshop 1\n/);
  await runAdvice(stderr, "rollback -p myshop 1", (line) => shop.swarm.skep(line));
  expect(await shop.image()).toBe("web:1");
});

test.each([
  ["abort", 1],
  ["promote", 3],
])("after `service %s` and a change by hand, release %i has worked", async (end, number) => {
  const file = (tag: number): string =>
    `${web(`web:${tag}`, "deploy: { labels: { skep.canary: '1' } }")}  api: { image: "api:${tag}" }`;
  for (const tag of [1, 2]) await shop.deployed(file(tag));
  await shop.output(`service ${end} myshop_web`);
  await changeByHand("api");
  await shop.deployed(file(3));
  expect(await plan()).toContain(`to release ${number} `);
});

test("a detached release has not worked if a service has rolled back by itself", async () => {
  const file = (image: string, tag: number): string =>
    `${web(image, "deploy: { update_config: { failure_action: rollback } }")}  api: { image: "api:${tag}" }`;
  await shop.deployed(file("web:1", 1));
  await shop.deployed(file("crash", 2), "--detach");
  await shop.swarm.clock.advance(60_000);
  await shop.deployed(file("web:3", 3));
  expect(await plan()).toContain("to release 1 ");
});
