import { resolve } from "node:path";

import { expect, test } from "vitest";

import { runAdvice } from "../../test/setup/advice.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

const WEB = "services: { web: { image: web } }";
const BEFORE = { "compose.yaml": `name: shop\n${WEB}`, "prod/compose.yaml": WEB };
const files = { ...BEFORE, [resolve(".env")]: "COMPOSE_FILE=prod/compose.yaml" };

test("COMPOSE_FILE in another folder creates a second stack only with -p", async () => {
  await using swarm = await SimulatedSwarm.start();
  expect(await swarm.skep("deploy --plan", { files })).toMatchObject({ status: 0 });
  await swarm.skep("deploy -d", { files: BEFORE });
  const refused = await swarm.skep("deploy -d", { files });
  expect(refused.stderr).toContain("set COMPOSE_PROJECT_NAME=shop");
  expect(swarm.api.store.committed.services()).toHaveLength(1);
  await runAdvice(refused.stderr, "deploy", (line) => swarm.skep(line, { files }));
  const { status, stderr } = await swarm.skep("deploy -d", { files });
  expect([status, stderr]).toEqual([0, expect.stringContaining("the stack prod, and not shop")]);
});

test("COMPOSE_FILE with a name of its own creates a second stack with a warning", async () => {
  await using swarm = await SimulatedSwarm.start();
  await swarm.skep("deploy -d", { files: BEFORE });
  const named = { ...files, "prod/compose.yaml": `name: live\n${WEB}` };
  const { status, stderr } = await swarm.skep("deploy -d", { files: named });
  expect([status, stderr]).toEqual([0, expect.stringContaining("the stack live, and not shop")]);
});
