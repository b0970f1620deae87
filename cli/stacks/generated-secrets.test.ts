import { afterEach, beforeEach, expect, test } from "vitest";

import { ProjectFolder } from "../../test/project-folder.js";
import { runSkep } from "../../test/setup/run-skep.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
});
afterEach(() => swarm[Symbol.asyncDispose]());

async function deploy(line = "deploy", password = "x-generate: true") {
  using folder = new ProjectFolder({
    "compose.yaml": `services: { db: { image: db, secrets: [password, other] } }
secrets: { password: { ${password} }, other: { x-generate: true } }`,
  });
  const words = [...line.split(" "), "--detach", "--resolve-image=never", "-c", folder.composeFile];
  const { api, clock } = swarm;
  const env = { OWN: "my own" };
  return await runSkep(words, { socketPath: api.socketPath, clock, env, files: folder.files });
}

function valueOf(key: string) {
  const secret = swarm.api.store.committed.secretByName(`myshop_${key}`);
  return secret && atob(secret.data);
}

test.each(["deploy", "stack deploy myshop"])("`%s` generates each value once", async (line) => {
  expect((await deploy(`${line} --plan`)).stdout).toContain("create secret myshop_password");
  expect(valueOf("password")).toBeUndefined();

  expect(await deploy(line)).toMatchObject({ status: 0, stderr: "" });
  const value = valueOf("password");
  expect(value).toMatch(/^[\da-f]{32}$/);
  expect(valueOf("other")).not.toBe(value);
  expect((await deploy(`${line} --plan`)).stdout).not.toMatch(/secret|update/);

  expect(await swarm.skep("stack rm --detach=false myshop")).toMatchObject({ status: 0 });
  expect(await deploy(line)).toMatchObject({ status: 0 });
  expect(valueOf("password")).toBe(value);
});

test("a given value takes precedence, and is kept once it is no longer given", async () => {
  await deploy("deploy", "x-generate: true, environment: OWN");
  expect(valueOf("password")).toBe("my own");
  expect(await deploy()).toMatchObject({ status: 0 });
  await swarm.skep("stack rm --detach=false myshop");
  expect(valueOf("password")).toBe("my own");
});

test("a secret without a source names the choices", async () => {
  const { status, stderr } = await deploy("deploy", "x-generate: false");
  expect(status).toBe(1);
  expect(stderr).toContain("secrets.password: needs a file");
});
