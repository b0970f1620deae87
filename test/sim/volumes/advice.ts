/** A user who has lost a volume runs the commands that its waiting task names, until one works. */
import { findVolume } from "../../../manager/volumes/core/read-volumes.js";
import { CLUSTER_BACKUP } from "../../../shared/model/backup.js";
import { newId } from "../../../shared/model/ids.js";
import { VOLUME_SLOT_LABEL } from "../../../shared/model/local-volumes.js";
import type { Administrator } from "./administrator.js";
import { type WorkloadName, workloadNameOf } from "./workloads.js";
import type { World } from "./world.js";

const RESTORE = /`skep backup restore (?:--node (?<host>\S+) )?(?<key>\S+)`/;
const REVERT = /`skep volume revert (?:--node NODE )?(?<key>\S+)`/;
const APART = /volume "(?<apart>\S+)" is on (?<home>\w+): bring them together/;
const CREATE =
  /`docker volume create (?:--label skep.slot=(?<slot>\S+) )?(?<name>\S+)` on (?<host>\w+)/;

/**
 * The workloads that may wait for a choice although all hosts are back: they have lost a copy with its
 * disk, the user has restored a part of their group, or a restored state is older than their empty start.
 * The set grows during the run.
 */
export function workloadsNeedingUser({ events }: World): ReadonlySet<WorkloadName> {
  const names = new Set<WorkloadName>();
  const add = (name: string): void => void names.add(workloadNameOf(name));
  const slots = new Set<string>();
  const emptied = new Set<string>();
  events.on("diskLost", (_host, copies) => copies.forEach(({ name }) => add(name)));
  events.on("ended", ({ volumes }, { by, message }) => {
    if (by === "user" && message.includes("also need")) volumes.forEach(add);
  });
  events.on("warned", (key, warning) => {
    if (warning.includes("also need")) add(key);
  });
  events.on("started", ({ copies, service, slot }) => {
    const isEmpty = copies.some(({ content }) => content.writes.length === 0);
    if (isEmpty && slots.has(`${service}.${slot}`)) emptied.add(service);
    slots.add(`${service}.${slot}`);
  });
  events.on("stateRestored", () => emptied.forEach(add));
  return names;
}

export async function followAdvice(
  world: World,
  user: Administrator,
  advice: string,
): Promise<void> {
  world.log(`user: follows the advice: ${advice}`);
  if (advice.includes("`skep backup ls --refresh`")) {
    await user.carryOut({ operation: "list", volumes: [CLUSTER_BACKUP] });
    return;
  }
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
  const { apart, home = "" } = APART.exec(advice)?.groups ?? {};
  if (apart !== undefined) {
    const { nodeId } = world.host(home).worker;
    await user.carryOut({ operation: "move", volumes: [apart], nodeId });
  }
  if (key === undefined) createEmpty(world, advice);
}

export function createEmpty(world: World, advice: string): void {
  const { host: named, name, slot } = CREATE.exec(advice)?.groups ?? {};
  if (name === undefined) return;
  const free = world.hosts.filter((one) => one.worker.hasJoined && one.find(name) === undefined);
  const host = free.find((one) => one.name === named) ?? free[0];
  if (host === undefined) return;
  const copy = host.create(name, newId(world.cluster.random), {
    ...(slot && { [VOLUME_SLOT_LABEL]: slot }),
  });
  world.events.emit("createdByHand", copy);
  host.worker.hostChanged();
}
