/** No task starts on another disk than the one with its workload's directory, or than the one that a user has chosen. */
import type { TaskId } from "../../../../shared/model/ids.js";
import { isPlaced } from "../../../../shared/model/task.js";
import { workloadNameOf, workloadOf } from "../workloads.js";
import type { World } from "../world.js";

export function checkDirectories(world: World): void {
  const { events } = world;
  const losses = new Map<string, number>();
  const diskOf = (host: string): string => `${host}/${losses.get(host) ?? 0}`;
  const disks = new Map<string, string>();
  /** A host that was away at a relocation may still start the tasks that it had been given. */
  const earlier = new Set<TaskId>();
  events.on("diskLost", (host) => losses.set(host, (losses.get(host) ?? 0) + 1));
  events.on("relocated", (service, host) => {
    disks.set(workloadNameOf(service), diskOf(host));
    for (const task of world.view.tasks().filter(isPlaced))
      if (workloadNameOf(task.serviceId) === workloadNameOf(service)) earlier.add(task.id);
  });
  events.on("began", ({ by, nodeId, operation, volumes: [key = ""] }) => {
    const disk = disks.get(workloadNameOf(key));
    const target = world.hosts.find(({ worker }) => worker.nodeId === nodeId);
    if (by !== "recovery" || operation !== "restore" || disk === undefined) return;
    if (target !== undefined && !disk.startsWith(`${target.name}/`))
      world.report("a recovery is no worse than waiting", `${key} is recovered away from ${disk}`);
  });
  events.on("started", ({ host, service, slot, taskId }) => {
    if (workloadOf(service).hasDirectory !== true || earlier.has(taskId)) return;
    const disk = disks.get(workloadNameOf(service)) ?? diskOf(host);
    disks.set(workloadNameOf(service), disk);
    if (disk !== diskOf(host))
      world.report(
        "no task starts on another directory",
        `${service}.${slot} has started on ${diskOf(host)}, and its files are on ${disk}`,
      );
  });
}
