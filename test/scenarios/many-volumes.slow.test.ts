/** A service that mounts hundreds of volumes, as a tool for backups does, must not hold up the leader. */
import { expect, test } from "vitest";

import { listVolumes } from "../../manager/features/volumes/operations/core/user-requests/list-volumes.js";
import { VolumeWorld } from "./volume-world.js";

const VOLUMES = 300;

/** Of starting, listing and removing the services. CPU time does not depend on other processes. */
async function cpuMs(volumesEach: number): Promise<number> {
  const names = Array.from({ length: VOLUMES }, (_, at) => `v${at}`);
  const services = Array.from({ length: VOLUMES / volumesEach }, (_, at) => `s${at}`);
  const cluster = await VolumeWorld.start({});
  const groupSizes = () => listVolumes(cluster.world.view).map(({ Group }) => Group?.length);
  const before = process.cpuUsage();
  for (const [at, Name] of services.entries()) {
    const Mounts = names
      .slice(at * volumesEach, (at + 1) * volumesEach)
      .map((Source) => ({ Type: "volume", Source, Target: `/${Source}` }) as const);
    await cluster.world.createService({
      Name,
      TaskTemplate: { ContainerSpec: { Image: "v1", Mounts } },
    });
  }
  await cluster.report("n1", Object.fromEntries(names.map((id) => [id, { id }])));
  expect(await cluster.tasks("s0")).toEqual(["n1"]);
  expect(groupSizes()).toEqual(names.map(() => volumesEach));
  for (const name of services) await cluster.remove(name);
  expect(groupSizes()).toEqual(names.map(() => volumesEach));
  return process.cpuUsage(before).user / 1000;
}

test("volumes cost about as much in one service as in many", async () => {
  const spreadMs = await cpuMs(10);
  expect(await cpuMs(VOLUMES)).toBeLessThan(500 + 2 * spreadMs);
});
