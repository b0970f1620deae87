import { expect, test } from "vitest";

import { ReleasedProject, web } from "../../test/setup/released-project.js";

const UNPLACED = "deploy: { placement: { constraints: [node.hostname==none] } }";

test("a deployment mentions the problems of its stack, unless they are silenced or mended", async () => {
  await using shop = await ReleasedProject.start();
  shop.swarm.keepProblems();
  await shop.output("service create -d --no-resolve-image --name other --constraint node.id==x a");
  await shop.deployed(web("web:1", UNPLACED), "--detach");
  await shop.swarm.clock.advance(400_000);

  const again = async () => (await shop.deployed(web("web:1", UNPLACED), "--detach")).stderr;
  expect(await again()).toMatch(
    /1 open problem concerns myshop, which .*\n {2}critical: .*myshop_web/,
  );
  await shop.output("problem silence myshop_web --for 1d");
  expect(await again()).not.toContain("open problem");
  await shop.output("problem unsilence myshop_web");

  const failed = await shop.deploy(web("web:1", UNPLACED), "--timeout 2s --rollback=false");
  expect(failed).toMatchObject({ status: 1, stderr: expect.stringContaining("1 open problem") });

  expect((await shop.deployed(web("web:2"))).stderr).not.toContain("open problem");
  expect(await shop.output("problem ls")).toMatch(/recovering .*myshop_web/);
});
