// The engine of the manager that a client has reached is down, and the other hosts work.
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { ReleasedProject, web } from "../../test/setup/released-project.js";

let shop: ReleasedProject;
beforeAll(async () => {
  shop = await ReleasedProject.start();
  shop.swarm.api.engineSocket = join(shop.folder.path, "missing.sock");
});
afterAll(() => shop[Symbol.asyncDispose]());

test("a stack is deployed, updated, rolled back and removed", async () => {
  await shop.deployed(web("web:1"));
  await shop.deployed(web("web:2"));
  await shop.output("rollback -p myshop");
  expect(await shop.image()).toBe("web:1");
  const networks = "network ls --filter scope=swarm --format {{.Name}}";
  expect(await shop.output(networks)).toContain("myshop_default");
  await shop.output("stack rm myshop");
  expect(await shop.output(networks)).not.toContain("myshop_default");
});
