// A user whose client has died learns how the deployment has ended.
import { afterEach, beforeEach, expect, test } from "vitest";

import { ReleasedProject, web } from "../setup/released-project.js";

let shop: ReleasedProject;
beforeEach(async () => {
  shop = await ReleasedProject.start();
  await shop.deployed(web("web:1"));
});
afterEach(() => shop[Symbol.asyncDispose]());

const attach = () => shop.swarm.skep("operation attach myshop");

test("attach ends with the release and its addresses, during the deployment and after it", async () => {
  const ending =
    /myshop is now at release 2\n(The release is watched .*\nTo wait .*\n)?myshop_web is published on .*:8080 \(tcp\)\n$/;
  const success = { status: 0, stdout: expect.stringMatching(ending) };
  await shop.deployWhile(web("web:2", "ports: ['8080:80']"), "", async () => {
    expect(await attach()).toMatchObject(success);
  });
  expect(await attach()).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(
      /release 2\nThe release is watched .*\nTo wait .*\nmyshop_web is published/,
    ),
    stderr: expect.stringMatching(/ended .* ago\.\n/),
  });
  await shop.output("operation cancel myshop");
  expect(await attach()).toMatchObject(success);
  expect((await shop.swarm.skep("operation cancel myshop")).stderr).toContain("has already ended");
});

test.each(["crash", "crash-later"])("attach fails after the undo of %s", async (image) => {
  await shop.deploy(web(image), "--watch");
  expect(await attach()).toMatchObject({
    status: 1,
    stdout: expect.stringContaining("myshop is now at release 3, a rollback to release 1\n"),
    stderr: expect.stringContaining("exit code 1"),
  });
});

test("attach fails for a release that has failed its watch, and stays", async () => {
  await shop.deploy(web("crash-later"), "--watch --rollback=false");
  expect(await attach()).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("exit code 1"),
  });
});
