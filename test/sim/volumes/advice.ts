/** A user who has lost a volume runs the commands that its waiting task names, until one works. */
import { findVolume } from "../../../manager/volumes/core/read-volumes.js";
import { newId } from "../../../shared/model/ids.js";
import { VOLUME_SLOT_LABEL } from "../../../shared/model/local-volumes.js";
import type { Administrator } from "./administrator.js";
import type { World } from "./world.js";

const RESTORE = /`skep backup restore (?:--node (?<host>\S+) )?(?<key>\S+)`/;
const REVERT = /`skep volume revert (?<key>\S+)`/;
const CREATE =
  /`docker volume create (?:--label skep.slot=(?<slot>\S+) )?(?<name>\S+)` on (?<host>\w+)/;

export async function followAdvice(
  world: World,
  user: Administrator,
  advice: string,
): Promise<void> {
  world.log(`user: follows the advice: ${advice}`);
  const { host, key } = RESTORE.exec(advice)?.groups ?? {};
  if (key !== undefined) {
    const target = host && { nodeId: world.host(host).worker.nodeId };
    const ended = await user.carryOut({ operation: "restore", volumes: [key], ...target });
    if (ended?.result === "completed") return;
  }
  const { key: kept = "" } = REVERT.exec(advice)?.groups ?? {};
  for (const { id: copy } of findVolume(world.view, kept)?.copies ?? []) {
    const ended = await user.carryOut({ operation: "revert", volumes: [kept], copy });
    if (ended?.result === "completed") return;
  }
  if (key === undefined) createEmpty(world, advice);
}

function createEmpty(world: World, advice: string): void {
  const { host: named, name, slot } = CREATE.exec(advice)?.groups ?? {};
  if (name === undefined) return;
  const free = world.hosts.filter((one) => one.find(name) === undefined);
  const host = free.find((one) => one.name === named) ?? free[0];
  if (host === undefined) return;
  const copy = host.create(name, newId(world.cluster.random), {
    ...(slot && { [VOLUME_SLOT_LABEL]: slot }),
  });
  world.events.emit("createdByHand", copy);
  host.worker.hostChanged();
}
