/**
 * Drift is repaired, and containers outlive skepd: on a Docker engine, verified through its API.
 */
import { expect, test } from "vitest";

import { type ContainerFact, containersOf, killContainer } from "../../e2e/cluster-containers.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { runningTasks, sharedSkepd } from "../../e2e/shared-skepd.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { describeWithEngine } from "../../setup/requirements.js";
import { expectLatency } from "../../setup/tier.js";

const SLEEP = ["skep/busybox:1", "sleep", "10000"];
const RESTART_DELAY_S = 3;
const START_LIMIT_MS = 20_000;
const KILLS = 5;
const REPLICAS = 4;
const SCALED = 9;

describeWithEngine("on the Docker engine", (engineSocket) => {
  const shared = sharedSkepd({ engine: "docker", engineSocket });

  async function withService(replicas: number, ...flags: string[]): Promise<SkepdProcess> {
    const skepd = shared();
    const named = ["--name", "web", "--replicas", String(replicas), "--stop-signal", "SIGKILL"];
    const create = ["service", "create", "--detach", "--no-resolve-image", ...named, ...flags];
    await skepd.skep.output([...create, ...SLEEP]);
    return skepd;
  }

  async function scale(skepd: SkepdProcess, replicas: number): Promise<void> {
    await skepd.skep.output(["service", "scale", "--detach", `web=${replicas}`]);
  }

  async function all(skepd: SkepdProcess): Promise<ContainerFact[]> {
    return await containersOf(engineSocket, await skepd.clusterId());
  }

  /**
   * The running containers, once there are exactly `replicas` of them, also according to the
   * manager.
   */
  async function settled(skepd: SkepdProcess, replicas: number): Promise<ContainerFact[]> {
    return await eventually(`${replicas} run`, async () => {
      if ((await runningTasks(skepd, "web")) !== replicas) return undefined;
      const running = (await all(skepd)).filter((one) => one.running);
      return running.length === replicas ? running : undefined;
    });
  }

  const slotOf = ({ name }: ContainerFact): string => name.split(".")[1] ?? "";
  const identityOf = ({ id, startedAt }: ContainerFact): string => `${id} ${startedAt}`;

  test("a killed container is replaced after the restart delay", async () => {
    const skepd = await withService(3, "--restart-delay", `${RESTART_DELAY_S}s`);
    const before = await settled(skepd, 3);
    const victim = before[1]!;
    await killContainer(engineSocket, victim.id);
    await eventually("the container has exited", async () =>
      (await all(skepd)).find((one) => one.id === victim.id && !one.running),
    );
    const after = await settled(skepd, 3);
    const [replacement, ...others] = after.filter((one) => !before.some(({ id }) => id === one.id));
    expect(others).toEqual([]);
    expect(slotOf(replacement!)).toBe(slotOf(victim));
    const dead = (await all(skepd)).find((one) => one.id === victim.id)!;
    const gapMs = Date.parse(replacement!.startedAt) - Date.parse(dead.finishedAt);
    expect(gapMs).toBeGreaterThanOrEqual(RESTART_DELAY_S * 1_000);
    expectLatency(gapMs, RESTART_DELAY_S * 1_000 + START_LIMIT_MS);
  });

  test("containers keep running when skepd is killed repeatedly", async () => {
    const skepd = await withService(REPLICAS);
    const before = (await settled(skepd, REPLICAS)).map(identityOf);
    for (let time = 0; time < KILLS; time++) await skepd.killAndStart();
    expect((await settled(skepd, REPLICAS)).map(identityOf)).toEqual(before);
    // skepd has adopted the containers.
    await scale(skepd, REPLICAS + 1);
    expect((await settled(skepd, REPLICAS + 1)).map(identityOf)).toEqual(
      expect.arrayContaining(before),
    );
    await skepd.skep.output(["service", "rm", "web"]);
    await eventuallyPasses(async () => {
      expect(await all(skepd)).toEqual([]);
    });
  });

  test("scaling continues after skepd was killed", async () => {
    const skepd = await withService(2);
    const before = (await settled(skepd, 2)).map(identityOf);
    await scale(skepd, SCALED);
    await eventually("scaling has started", async () => {
      const { length } = await all(skepd);
      return length > 2 ? length : undefined;
    });
    await skepd.killAndStart();
    const up = await settled(skepd, SCALED);
    expect(up.map(identityOf)).toEqual(expect.arrayContaining(before));
    expect(new Set(up.map(slotOf)).size).toBe(SCALED);
    await scale(skepd, 2);
    await skepd.killAndStart();
    const down = await settled(skepd, 2);
    expect(up.map(identityOf)).toEqual(expect.arrayContaining(down.map(identityOf)));
    await skepd.skep.output(["service", "rm", "web"]);
    await skepd.killAndStart();
    await eventuallyPasses(async () => {
      expect(await all(skepd)).toEqual([]);
    });
  });
});
