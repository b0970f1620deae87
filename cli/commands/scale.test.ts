// `skep scale`, in a simulated swarm.
import { afterAll, beforeAll, expect, test } from "vitest";

import type { SkepRun } from "../../test/setup/run-skep.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

const FILE = `
name: shop
services:
  web: { image: web, deploy: { replicas: 2 } }
  worker: { image: web }
  agent: { image: web, deploy: { mode: global } }
  migrate: { image: once, deploy: { mode: replicated-job } }
`;

let swarm: SimulatedSwarm;
beforeAll(async () => {
  swarm = await SimulatedSwarm.start();
  expect(await skep("deploy --resolve-image=never")).toMatchObject({ status: 0 });
});
afterAll(() => swarm[Symbol.asyncDispose]());

function skep(line: string, file = FILE): Promise<SkepRun> {
  return swarm.skep(line, {
    env: { COMPOSE_FILE: "/app/compose.yaml" },
    files: { "/app/compose.yaml": file },
  });
}

test("waits for the replicas, and says where the file will override them", async () => {
  const stderr =
    "The next deployment returns web to `replicas: 2` of the Compose file. To keep 3, change or remove that line.\n";
  expect(await skep("scale web=3 worker=0")).toMatchObject({ status: 0, stderr });
  const states = (await swarm.tasks("shop_web")).map(({ Status }) => Status.State);
  expect(states).toEqual(["running", "running", "running"]);
  expect((await swarm.service("shop_worker")).Spec.Mode?.Replicated?.Replicas).toBe(0);

  expect(await swarm.skep("scale -p shop web=3")).toMatchObject({ status: 0, stderr });
  const edited = FILE.replace("replicas: 2", "replicas: 4");
  expect(await skep("scale -d web=4", edited)).toMatchObject({ status: 0, stderr: "" });
});

test.each([
  ["web", "must be SERVICE=REPLICAS"],
  ["web=many", "invalid replicas value many"],
  ["wbe=1", "stack shop has no service wbe"],
  ["shop_worker=1", "worker is named twice"],
  ["agent=1", "agent has deploy.mode: global"],
  ["migrate=2", "migrate is a job"],
])("refuses %s before it changes any service", async (argument, message) => {
  const { status, stderr } = await skep(`scale worker=9 ${argument}`);
  expect(stderr).toContain(message);
  expect(status).toBe(1);
  expect((await swarm.service("shop_worker")).Spec.Mode?.Replicated?.Replicas).not.toBe(9);
});
