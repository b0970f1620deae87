/** A cluster with drifting clocks, whose application has a standby. */
import { allVolumes } from "../../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../../../manager/scheduling/volumes/core/model/volume-state.js";
import { MINUTE_MS } from "../../../../shared/core/time.js";
import { asksForStandby } from "../../../../shared/model/standby/standby-policy.js";
import { DriftingClock } from "../../cluster/drifting-clock.js";
import { checkTakeovers, checkWriters, isProtected } from "../checks/standby-check.js";
import { closeScene, openScene, type Scene } from "../scene.js";
import type { VolumeHost } from "../volume-host.js";
import type { World } from "../world.js";
import { givePools } from "./standby-host.js";

/** The rate of the fastest clock that the lease allows beside a true one. */
export const FASTEST = 1.099;
/** A conversion that has failed twice pauses for ten minutes. */
const PROTECTION_MS = 12 * MINUTE_MS;
const POLL_MS = 500;

/**
 * @param rateOf the rate of a host's clock
 * @param placement services that are together on the first host have one set, and others have two
 */
export async function openStandbyScene(
  world: World,
  rateOf: (host: string) => number,
  placement: "apart" | "together" = "together",
): Promise<Scene> {
  const { clock, managers, workers } = world.cluster;
  for (const manager of managers)
    manager.clock = new DriftingClock(clock, rateOf(manager.host), "true");
  for (const worker of workers)
    worker.clock = new DriftingClock(clock, rateOf(worker.name), "drifting");
  givePools(world);
  checkWriters(world);
  checkTakeovers(world);
  const scene = await openScene(world, ["blog"], placement === "apart" ? [] : world.hosts.slice(1));
  await awaitProtection(world);
  return scene;
}

export async function closeStandbyScene(scene: Scene): Promise<void> {
  const { user, world } = scene;
  const isOn = (): boolean =>
    world.view.services().every(({ frame }) => asksForStandby(frame.Labels));
  // A leader that has just returned may refuse the command.
  for (let tries = 0; tries < 5; tries++) {
    await user.setStandbys(true);
    if (await world.until(isOn, 2_000)) break;
  }
  await closeScene(scene);
  await awaitProtection(world);
}

export async function awaitProtection(world: World): Promise<void> {
  if (await world.until(() => isProtected(world), PROTECTION_MS, POLL_MS)) return;
  const policies = allVolumes(world.view).map(({ standby }) => standby);
  world.report("each set gets a current standby", JSON.stringify(policies));
}

/** The hosts that the record of the first volume names. */
export function rolesOf(world: World): { primary: VolumeHost; standby: VolumeHost | undefined } {
  const [volume] = allVolumes(world.view);
  const { id } = volume!.standby?.node ?? {};
  return { primary: world.hostOf(currentCopy(volume!)!.nodeId), standby: id && world.hostOf(id) };
}
