import { expect, test } from "vitest";

import type { RebootStatus, RebootUpdate } from "../../../shared/docker-api/maintenance.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

test("one client at a time keeps the progress of a reboot", async () => {
  await using swarm = await SimulatedSwarm.start();
  const read = async () => (await swarm.api.get("/skep/v1/reboot")).json as RebootStatus;
  const succeeds = async (Holder: string, Action: RebootUpdate["Action"], rest = {}) =>
    (await swarm.api.post("/skep/v1/reboot", { Holder, Action, ...rest })).status === 200;
  const [fresh, Progress] = [await read(), { Done: ["n1"], Commands: {} }];

  expect(await succeeds("a", "acquire", { Version: 0 })).toBe(true);
  expect(await succeeds("a", "acquire", { Version: 0, Progress })).toBe(true);
  expect(await succeeds("b", "acquire", { Version: 0 })).toBe(false);
  const { Version } = await read();
  await swarm.clock.advance(5_000);
  expect(await read()).toMatchObject({ IdleSeconds: 5 });
  await succeeds("a", "renew");
  expect(await read()).toMatchObject({ IdleSeconds: 0 });
  expect(await succeeds("b", "acquire", { Version })).toBe(false);

  expect(await succeeds("b", "acquire", { Version: (await read()).Version })).toBe(true);
  expect([await succeeds("a", "renew"), await succeeds("a", "finish")]).toEqual([false, false]);
  await succeeds("a", "release");
  expect(await read()).toMatchObject({ IsHeld: true, Progress });

  expect([await succeeds("b", "finish"), await succeeds("b", "finish")]).toEqual([true, true]);
  await succeeds("b", "renew");
  await succeeds("b", "release");
  expect(await read()).toEqual(fresh);
});
