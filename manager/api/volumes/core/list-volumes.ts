/** The volumes that the nodes have reported, with the tasks that use them. */
import type { ClusterVolume } from "../../../../shared/docker-api/volume.js";
import { FailedPreconditionError, NotFoundError } from "../../../../shared/errors/cluster-error.js";
import { localVolumes } from "../../../../shared/model/local-volumes.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import { serviceName } from "../../../../shared/model/service.js";
import { isPlaced } from "../../../../shared/model/task.js";
import { type DesiredState, isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { slotKey } from "../../../orchestration/orchestrator/core/slot.js";
import { volumePlace } from "../../../orchestration/orchestrator/core/volume-node.js";
import { volumeNamesOn } from "../../../orchestration/scheduler/core/slot-volumes.js";
import type { StoreView } from "../../../store/core/view.js";

/** Ordered by name, then by host. */
export function listVolumes(view: StoreView): ClusterVolume[] {
  const users = volumeUsers(view);
  return view
    .nodes()
    .flatMap((node) => {
      const { Volumes: reported = {}, RestoredVolumes: restored = {} } = node.description ?? {};
      return Object.entries(reported).map(([Name, Slot]) => {
        const all = users.get(`${node.id}/${Name}`) ?? [];
        const tasks = all.filter(({ isPlaced }) => isPlaced);
        const bound = new Set(all.filter(({ isBound }) => isBound).map(({ name }) => name));
        const isStopping = tasks.length > 0 && !tasks.some(({ desired }) => shouldRun(desired));
        return {
          Name,
          NodeID: node.id,
          Hostname: nodeHostname(node),
          Slot,
          Tasks: tasks.map(({ name }) => name).sort(),
          ...(isStopping && { Stopping: true }),
          ...(bound.size > 0 && { Bound: [...bound].sort() }),
          ...(Object.hasOwn(restored, Name) && { RestoredAt: restored[Name] ?? "" }),
        };
      });
    })
    .sort((a, b) => compare(a.Name, b.Name) || compare(a.Hostname, b.Hostname));
}

interface VolumeUser {
  readonly name: string;
  readonly desired: DesiredState;
  readonly isPlaced: boolean;
  readonly isBound: boolean;
}

/** Tasks by `NODE/VOLUME`. */
function volumeUsers(view: StoreView): ReadonlyMap<string, VolumeUser[]> {
  const users = new Map<string, VolumeUser[]>();
  for (const service of view.services()) {
    const templates = new Map(
      view.revisions(service.id).map(({ number, template }) => [number, template] as const),
    );
    if (![...templates.values()].some((template) => localVolumes(template).length > 0)) continue;
    for (const task of view.tasksOfService(service.id)) {
      const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
      const template = templates.get(task.revision);
      if (!node || !template || isTerminal(task.status.state)) continue;
      const { desired } = task;
      const { nodeId } = volumePlace(view, service, slotKey(task), task.revision);
      const user = {
        name: `${serviceName(service.frame)}.${slotKey(task)}`,
        desired,
        isPlaced: isPlaced(task),
        isBound: shouldRun(desired) && nodeId === node.id,
      };
      for (const name of volumeNamesOn(node, { service, slot: task.slot, template })) {
        const key = `${node.id}/${name}`;
        users.set(key, [...(users.get(key) ?? []), user]);
      }
    }
  }
  return users;
}

/**
 * The node with the volume.
 * @throws NotFoundError; FailedPreconditionError several nodes have it
 */
export function nodeOfVolume(view: StoreView, name: string): Node {
  const found = view
    .nodes()
    .filter(({ description }) => Object.hasOwn(description?.Volumes ?? {}, name));
  const [node, ...others] = found;
  if (node === undefined) throw new NotFoundError("volume", name);
  if (others.length === 0) return node;
  const hosts = found.map(nodeHostname).sort().join(", ");
  throw new FailedPreconditionError(
    `${found.length} nodes have a volume ${name}: ${hosts}. Name one of them (--node)`,
  );
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
