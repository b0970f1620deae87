import { expect, test } from "vitest";

import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

test("a command prints the warnings of its env file", async () => {
  await using swarm = await SimulatedSwarm.start();
  const files = { "s3.env": "AWS_SECRET_ACCESS_KEY=top #1" };
  const { stderr } = await swarm.skep("backup setup --env-file s3.env", { files });
  expect(stderr).toContain("s3.env:1: the value of AWS_SECRET_ACCESS_KEY ends before a comment");
});
