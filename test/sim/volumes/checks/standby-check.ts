/** The fence keeps a second writer away, and a standby starts on one recent moment of its set. */
import {
  allOperations,
  allVolumes,
} from "../../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../../../manager/scheduling/volumes/core/model/volume-state.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import { type Container, type Copy, describeCopy, missingFrom } from "../facts.js";
import { STANDBY_MAX_AGE_MS } from "../workloads.js";
import type { World } from "../world.js";

/** The time from the standby's answer until the decision is stored. */
const DECISION_MS = 2_000;
/** A standby that is current has had a round within this time. */
const CURRENT_MS = 6_000;

/** Only the start of a task and a change of the gates can add a writer, so this covers every instant. */
export function checkWriters(world: World): void {
  const replaced = new Set<string>();
  const check = (): void => {
    const writers = openWriters(world);
    for (const { copies, host, service } of writers) {
      const other = writers.find((one) => one.service === service && one.host !== host);
      if (other !== undefined)
        world.report("a volume never has two open writers", `${service}: ${host}, ${other.host}`);
      for (const copy of copies.filter(({ id }) => replaced.has(id)))
        world.report("a replaced primary stays fenced", describeCopy(copy));
    }
    for (const { name, standby } of world.hosts)
      if (standby!.renewer.gates.hasReusedTicket) world.report("no ticket is added twice", name);
  };
  world.events.on("started", check).on("gatesChanged", check);
  world.events.on("committed", ({ parts }) => {
    for (const { copyId, formerId = "", source } of parts) {
      if (source === "standby") replaced.add(formerId);
      // A revert can return to it.
      replaced.delete(copyId);
    }
    check();
  });
}

export function checkTakeovers(world: World): void {
  const beganMs = new Map<string, number>();
  const find = (id?: string): Copy | undefined => world.copies.find((copy) => copy.id === id);
  world.events.on("began", ({ id }) => beganMs.set(id, world.cluster.nowMs));
  world.events.on("committed", ({ by, id, parts }) => {
    if (!parts.some(({ source }) => source === "standby")) return;
    const pairs = parts.map(({ copyId, formerId }) => [find(copyId)!, find(formerId)!] as const);
    const kept = pairs.flatMap(([copy]) => copy.content.writes);
    const lost = pairs.flatMap(([copy, former]) => missingFrom(copy.content, former.content));
    const firstLostMs = Math.min(...lost.map(({ atMs }) => atMs));
    const detail = pairs.map(([copy]) => describeCopy(copy)).join(", ");
    if (kept.some(({ atMs }) => atMs > firstLostMs))
      world.report("a standby starts on one moment", detail);
    if (by === "recovery" && beganMs.get(id)! - firstLostMs > STANDBY_MAX_AGE_MS + DECISION_MS)
      world.report("an old standby waits for the user", `${detail} end at ${firstLostMs} ms`);
  });
}

/** For runs whose faults must stop nothing. */
export function checkStaysOpen(world: World): void {
  const opened = new Set<TaskId>();
  const check = (): void => {
    for (const host of world.hosts) {
      for (const container of host.running()) {
        if (host.standby!.isOpen(container)) opened.add(container.taskId);
        else if (opened.has(container.taskId))
          world.report("this fault closes no fence", `${container.service} on ${host.name}`);
      }
    }
  };
  world.events.on("tick", check).on("gatesChanged", check);
}

/** The running containers whose fence is open, or that have none. */
export function openWriters({ hosts }: World): readonly Container[] {
  return hosts.flatMap((host) => host.running().filter((one) => host.standby!.isOpen(one)));
}

/** Whether all services serve, and the pool of each volume's standby has its recent content. */
export function isProtected(world: World): boolean {
  const { cluster, view } = world;
  if (allOperations(view).length > 0) return false;
  if (new Set(openWriters(world).map(({ service }) => service)).size < 2) return false;
  return allVolumes(view).every((volume) => {
    const { id, leaseId } = volume.standby?.node ?? {};
    if (id === undefined) return false;
    const standby = world.hostOf(id).standby!;
    const { key, snapshotId } =
      standby.daemon.rounds.receiver.moments
        .flatMap(({ volumes }) => volumes)
        .find((one) => one.leaseId === leaseId && one.copyId === currentCopy(volume)?.id) ?? {};
    if (key === undefined || snapshotId === undefined) return false;
    const { writes } = standby.contentOf({ key, id: snapshotId });
    return cluster.nowMs - (writes.at(-1)?.atMs ?? 0) < CURRENT_MS;
  });
}
