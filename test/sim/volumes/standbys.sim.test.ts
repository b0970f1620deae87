/** Operations on volumes with a standby, with the real dispatcher and agents. The checks of the seeds run here too. */
import { expect, test } from "vitest";

import {
  allOperations,
  allVolumes,
} from "../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../../manager/scheduling/volumes/core/model/volume-state.js";
import { cutHost } from "../cluster/faults.js";
import { switchOff } from "./random-events.js";
import { closeScene, openScene, type Scene } from "./scene.js";
import type { VolumeHost } from "./volume-host.js";
import { World } from "./world.js";

/** Visitors must be served within 15 s, of which an application takes about 4 s to start. */
const OUTAGE_MS = 11_000;

interface Stage extends Scene {
  readonly primary: VolumeHost;
  readonly standby: VolumeHost;
}

async function play(steps: (stage: Stage) => Promise<void>): Promise<void> {
  const world = new World({ seed: "blog", managers: 2, workers: 3 });
  const scene = await openScene(world, ["blog"]);
  const isProtected = (): boolean =>
    allOperations(world.view).length === 0 &&
    allVolumes(world.view).every(({ standby }) => standby?.node !== undefined);
  expect(await world.until(isProtected, 60_000)).toBe(true);
  await world.advance(10_000);
  const [volume] = allVolumes(world.view);
  const primary = world.host(currentCopy(volume!)!.hostname);
  expect(primary.running()).toHaveLength(2);
  await steps({ ...scene, primary, standby: world.host(volume!.standby!.node!.hostname) });
  await closeScene(scene);
  expect(world.violation).toBeUndefined();
  expect(isProtected()).toBe(true);
}

test.each(["power", "network"])("a primary without %s is replaced in time", (what) =>
  play(async ({ primary, standby, world }) => {
    const repair =
      what === "power" ? switchOff(world, primary) : cutHost(world.cluster, primary.name);
    expect(await world.until(() => standby.running().length === 2, OUTAGE_MS)).toBe(true);
    await world.advance(20_000);
    repair();
    await world.advance(30_000);
    expect(primary.running()).toEqual([]);
    expect(primary.copies.map(({ name }) => name.includes(".kept-"))).toEqual([true, true]);
  }),
);

test("a drain takes the set to its standby with every write", () =>
  play(async ({ primary, standby, user, world }) => {
    await user.setAvailability(primary, "drain");
    expect(await world.until(() => standby.running().length === 2, OUTAGE_MS)).toBe(true);
    await world.advance(5_000);
    expect(primary.copies).toEqual([]);
  }));

test("a backup stops no task, although its policy says so", () =>
  play(async ({ primary, user }) => {
    const before = primary.running();
    const ended = await user.carryOut({ operation: "backup", volumes: ["blog-uploads"] });
    expect([ended?.result, primary.running()]).toEqual(["completed", before]);
  }));
