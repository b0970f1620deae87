/** Cluster settings take effect at once and survive a restart. */
import { beforeAll, expect, test } from "vitest";

import { eventuallyPasses } from "../eventually.js";
import type { SkepdProcess } from "../skepd-process.js";
import { useDaemons } from "./shared-daemons.js";

const BACK_OFF = ["--back-off-free", "1", "--back-off-first", "10m", "--back-off-limit", "10m"];
const SHOWN = "{{json .Spec.Orchestration.RestartBackOff}}";
const CRASH = ["--restart-delay", "100ms", "none", "sh", "-c", "exit 3"];

const start = useDaemons();
let skepd: SkepdProcess;

beforeAll(async () => {
  skepd = await start("host-a");
  await skepd.init();
});

test("the restart back-off can be changed at runtime and survives a restart", async () => {
  const { skep } = skepd;

  async function expectBackOff(service: string): Promise<void> {
    await skep.output(["service", "create", "--detach", "--name", service, ...CRASH]);
    await eventuallyPasses(async () => {
      const explanation = await skep.output(["service", "explain", service]);
      expect(explanation).toMatch(
        /starts in \S+ \(waits 600s after 2 or more restarts in a row\)$/m,
      );
    });
  }

  async function currentBackOff(): Promise<unknown> {
    return JSON.parse(await skep.output(["swarm", "inspect", "--format", SHOWN])) as unknown;
  }

  expect(await currentBackOff()).toEqual({ FreeRestarts: 5, First: 1e9, Limit: 60e9 });
  await skep.output(["swarm", "update", ...BACK_OFF]);
  const set = { FreeRestarts: 1, First: 600e9, Limit: 600e9 };
  expect(await currentBackOff()).toEqual(set);
  await expectBackOff("before");

  await skepd.killAndStart();
  await eventuallyPasses(async () => {
    const Spec = { Orchestration: { RestartBackOff: set } };
    expect(await skepd.request("/swarm")).toMatchObject({ Spec });
  });
  await expectBackOff("after");

  await skep.output(["swarm", "update", "--back-off-limit", "1s", "--back-off-first", "1s"]);
  await eventuallyPasses(async () => {
    const explanation = await skep.output(["service", "explain", "before"]);
    expect(explanation).not.toMatch(/waits 600s/);
  });
});

test("an invalid value is refused with the valid range", async () => {
  const { code, stderr } = await skepd.skep.run([
    ...["swarm", "update", "--dispatcher-heartbeat", "1ms"],
  ]);
  expect({ code, stderr }).toMatchObject({ code: 1 });
  expect(stderr).toContain("invalid heartbeat period 1ms: it must be between 100ms and 1m");
});
