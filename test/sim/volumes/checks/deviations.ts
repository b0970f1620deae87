/** What distinguishes a cluster from one in which everything runs and nothing is left over. */
import { allHelpers } from "../../../../manager/features/volumes/backups/operation-helpers.js";
import {
  allOperations,
  allVolumes,
} from "../../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { whyTaskStaysOnDownNode } from "../../../../manager/scheduling/volumes/core/volume-reasons.js";
import { isBackupHelper } from "../../../../shared/model/backup.js";
import { isGlobal, type Service } from "../../../../shared/model/service.js";
import { type Task, waitsForHold } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { describeCopy } from "../facts.js";
import type { World } from "../world.js";

export function servicesThatWait(world: World): readonly string[] {
  return world.view.services().flatMap((service) => {
    if (isBackupHelper(service.frame)) return [];
    // A global service keeps its task on the former node of a host that has joined again.
    const isLeftBehind = ({ nodeId }: Task): boolean =>
      isGlobal(service) && world.hosts.every(({ worker }) => worker.nodeId !== nodeId);
    const waiting = world.view
      .tasksOfService(service.id)
      .filter(({ desired, status }) => shouldRun(desired) && !isTerminal(status.state))
      .filter((task) => !(waitsForHold(task) && isLeftBehind(task)))
      .flatMap((task) => {
        const { error, state } = task.status;
        return state === "running"
          ? (whyTaskStaysOnDownNode(world.view, task) ?? [])
          : (error ?? state);
      });
    if (waiting.length === 0 && hasItsContainers(world, service)) return [];
    if (waiting.length === 0) return `${service.id}: it has another number of containers`;
    return waiting.map((reason) => `${service.id}: ${reason}`);
  });
}

export function leftovers({ copies, hosts, repository, view }: World): readonly string[] {
  const listed = allVolumes(view).flatMap((volume) => volume.copies);
  const unfinished = listed.filter(
    ({ nodeId, renameTo, role }) =>
      (role === "scratch" || renameTo !== undefined) && view.node(nodeId)?.status.state === "ready",
  );
  // A restored state cannot know whether a scratch copy has become current, and keeps it.
  const isRestored = view.cluster()?.epoch !== 0;
  const surplus = copies.filter(({ id, name }) =>
    listed.some((one) => one.id === id)
      ? name.includes(".scratch-") && !isRestored
      : name.includes("."),
  );
  return [
    ...allOperations(view).map(
      ({ operation, step, volumes }) => `${operation} of ${volumes.join(", ")}: ${step}`,
    ),
    ...unfinished.map(({ name }) => `the record of ${name}`),
    ...surplus.map(describeCopy),
    ...hosts.flatMap(({ holds, name }) =>
      holds.heldNames().map((held) => `a hold of ${held} on ${name}`),
    ),
    ...[...repository.open].map((id) => `a helper of ${id}`),
    ...allHelpers(view).map(({ operationId }) => `a copy of ${operationId}`),
  ];
}

function hasItsContainers({ hosts }: World, { frame: { Mode }, id }: Service): boolean {
  if ((Mode?.ReplicatedJob ?? Mode?.GlobalJob) !== undefined) return true;
  const running = hosts.flatMap((host) => host.running()).filter(({ service }) => service === id);
  return running.length === (Mode?.Replicated?.Replicas ?? hosts.length);
}
