/** No task starts on another disk than the one with its workload's directory, or than the one that a user has chosen. */
import { hasUnreportedNodes } from "../../../../manager/scheduling/volumes/core/lookup/awaited-nodes.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import { isUnreported, nodeHostname } from "../../../../shared/model/node.js";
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
  /** The disks of a workload's last start and of all later choices. A restored state may know of none of these choices. */
  const sinceLastStart = new Map<string, string[]>();
  /** The workloads that have neither started nor been relocated since the state was restored. */
  const restored = new Set<string>();
  const forgetHost = (host: string): void => {
    for (const name of restored)
      if (sinceLastStart.get(name)?.[0]?.startsWith(`${host}/`)) disks.delete(name);
  };
  events.on("diskLost", (host) => {
    losses.set(host, (losses.get(host) ?? 0) + 1);
    forgetHost(host);
  });
  events.on("stateRestored", () => {
    const known = world.view.nodes().map((node) => diskOf(nodeHostname(node)));
    for (const [name, [last = ""]] of sinceLastStart) {
      restored.add(name);
      // Nobody can report a lost disk, and a host that the state does not know cannot be awaited.
      if (known.includes(last)) disks.set(name, last);
      else disks.delete(name);
    }
  });
  // The user gives up what only that host knows.
  events.on("nodeRemoved", (node) => {
    if (isUnreported(node) || hasUnreportedNodes(world.view)) forgetHost(nodeHostname(node));
  });
  events.on("relocated", (service, host) => {
    restored.delete(workloadNameOf(service));
    sinceLastStart.get(workloadNameOf(service))?.push(diskOf(host));
    disks.set(workloadNameOf(service), diskOf(host));
    for (const task of world.view.tasks().filter(isPlaced))
      if (workloadNameOf(task.serviceId) === workloadNameOf(service)) earlier.add(task.id);
  });
  events.on("began", ({ by, nodeId, operation, volumes: [key = ""] }) => {
    const disk = disks.get(workloadNameOf(key));
    const target = world.hosts.find(({ worker }) => worker.nodeId === nodeId);
    if (restored.has(workloadNameOf(key))) return;
    if (by !== "recovery" || operation !== "restore" || disk === undefined) return;
    if (target !== undefined && !disk.startsWith(`${target.name}/`))
      world.report("a recovery is no worse than waiting", `${key} is recovered away from ${disk}`);
  });
  events.on("started", ({ host, service, slot, taskId }) => {
    if (workloadOf(service).hasDirectory !== true || earlier.has(taskId)) return;
    const name = workloadNameOf(service);
    if (restored.delete(name) && sinceLastStart.get(name)?.includes(diskOf(host)))
      disks.delete(name);
    const disk = disks.get(name) ?? diskOf(host);
    disks.set(name, disk);
    sinceLastStart.set(name, [disk]);
    if (disk !== diskOf(host))
      world.report(
        "no task starts on another directory",
        `${service}.${slot} has started on ${diskOf(host)}, and its files are on ${disk}`,
      );
  });
}
