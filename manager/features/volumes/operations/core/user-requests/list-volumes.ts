/** The copies of volumes: what their nodes report, what their records say, and the tasks that use them. */
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import type { ClusterVolume } from "../../../../../../shared/docker-api/volume.js";
import { formatTime } from "../../../../../../shared/model/format-time.js";
import type { NodeId, TaskId } from "../../../../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../../../../shared/model/node.js";
import { serviceName } from "../../../../../../shared/model/service.js";
import { isPlaced } from "../../../../../../shared/model/task.js";
import {
  type DesiredState,
  isTerminal,
  shouldRun,
} from "../../../../../../shared/model/task-state.js";
import { localVolumes } from "../../../../../../shared/model/volumes/local-volumes.js";
import type { Volume, VolumeCopy } from "../../../../../../shared/records/volume.js";
import { slotKey } from "../../../../../orchestration/orchestrator/core/slot.js";
import {
  allVolumes,
  nodeOfCopy,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  anonymousCopies,
  type AnonymousCopy,
} from "../../../../../scheduling/volumes/core/model/anonymous-volumes.js";
import { isReplica } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import { volumeNamesOn } from "../../../../../scheduling/volumes/core/placement/slot-volumes.js";
import { volumePlace } from "../../../../../scheduling/volumes/core/volume-node.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { groupOf } from "../../../records/core/volume-group.js";
import { recoveryOf } from "../replace/recovery-outlook.js";
import { showStandby, type StandbyAnswers } from "../standbys/show-standby.js";

/** The copies of named volumes that nodes of the cluster have, ordered by name and then by host. */
export function listVolumes(view: StoreView, answers?: StandbyAnswers): ClusterVolume[] {
  return listCopies(view, answers).filter(
    (copy) => !isOnNoNode(copy) && copy.Anonymous === undefined,
  );
}

/** As `listVolumes`, with anonymous volumes and the copies that only their records still name. */
export function listCopies(view: StoreView, answers?: StandbyAnswers): ClusterVolume[] {
  const reported = new Map(
    reportedCopies(view).map((copy) => [`${copy.NodeID}/${copy.Name}`, copy]),
  );
  const copies: ClusterVolume[] = [];
  for (const volume of allVolumes(view)) {
    const common = showCommon(view, volume);
    for (const copy of volume.copies) {
      const node = nodeOfCopy(view, copy) ?? view.node(copy.nodeId);
      const place = node ? `${node.id}/${reportedName(node, copy) ?? ""}` : "";
      const report = reported.get(place);
      reported.delete(place);
      if (report === undefined && copy.role === "scratch") continue;
      const Unreachable = whyUnreachable(node, report);
      const Standby = copy.role === "current" ? showStandby(view, volume, answers) : undefined;
      copies.push({
        ...showCopy(volume, copy),
        ...report,
        ...common,
        ...(Unreachable && { Unreachable }),
        ...(Standby && { Standby }),
      });
    }
  }
  // The former node of a host that has joined again still has its last report.
  const unrecorded = [...reported.values()].filter(
    ({ NodeID }) => view.node(NodeID as NodeId)?.status.state !== "down",
  );
  const anonymous = anonymousCopies(view.nodes()).map((copy) => showAnonymous(view, copy));
  return [...copies, ...unrecorded, ...anonymous].sort(
    (a, b) => compare(a.Name, b.Name) || compare(a.Hostname, b.Hostname),
  );
}

export function isOnNoNode({ Unreachable }: ClusterVolume): boolean {
  return Unreachable === "gone" || Unreachable === "missing";
}

/** The record learns of a rename a moment after the node has reported it. */
function reportedName({ description }: Node, { id, name }: VolumeCopy): string | undefined {
  const details = description?.VolumeDetails;
  if (details === undefined || details[name]?.ID === id) return name;
  return Object.keys(details).find((other) => details[other]?.ID === id);
}

function whyUnreachable(
  node: Node | undefined,
  report: ClusterVolume | undefined,
): ClusterVolume["Unreachable"] {
  if (node === undefined) return "gone";
  // A node whose engine has not answered yet reports no volumes.
  if (report === undefined && node.description?.Volumes !== undefined) return "missing";
  return node.status.state === "down" ? "down" : undefined;
}

function showCopy({ slots }: Volume, copy: VolumeCopy): ClusterVolume {
  const { atMs, from, kind, momentMs } = copy.origin;
  return {
    Name: copy.name,
    NodeID: copy.nodeId,
    Hostname: copy.hostname,
    Slot: slots[0] ?? "",
    Tasks: [],
    CopyID: copy.id,
    Role: copy.role,
    Origin: {
      Kind: kind,
      At: formatTime(atMs),
      ...(from !== undefined && { From: from }),
      ...(momentMs !== undefined && { MomentAt: formatTime(momentMs) }),
    },
    ...(copy.snapshot !== undefined && { IsSnapshot: true }),
    ...(copy.replacedAtMs !== undefined && { ReplacedAt: formatTime(copy.replacedAtMs) }),
  };
}

function showAnonymous(view: StoreView, copy: AnonymousCopy): ClusterVolume {
  const { CreatedAt, Name, node, Slot, Target, Tasks, UsedAt } = copy;
  const tasks = Tasks.map((id) => view.task(id as TaskId));
  const isUsed = tasks.some(
    (task) => task !== undefined && shouldRun(task.desired) && !isTerminal(task.status.state),
  );
  return {
    Name,
    NodeID: node.id,
    Hostname: nodeHostname(node),
    Slot,
    Tasks: isUsed ? [Slot] : [],
    Role: isUsed ? "current" : "kept",
    Origin: { Kind: "empty", At: CreatedAt },
    Anonymous: { Target, UsedAt },
    ...(node.status.state === "down" && { Unreachable: "down" }),
  };
}

/** What is the same for all copies of the volume. */
function showCommon(
  view: StoreView,
  volume: Volume,
): Pick<ClusterVolume, "Group" | "Key" | "LastBackupAt" | "Recovery" | "Replicated"> {
  const { backups, key, memberOf } = volume;
  const group = groupOf(view, key);
  const recovery = group.some(({ policy, standby }) => policy ?? standby)
    ? recoveryOf(view, key)
    : undefined;
  // A member's backups are from before its data was replicated, and are not restored for it.
  const lastGoodMs = memberOf === undefined ? backups.lastGoodMs : undefined;
  return {
    Key: key,
    Group: group.map((member) => member.key),
    ...(isReplica(view, volume) && { Replicated: true }),
    ...(lastGoodMs !== undefined && { LastBackupAt: formatTime(lastGoodMs) }),
    ...(recovery?.kind === "recovers" && {
      Recovery: { AfterSeconds: recovery.afterMs / SECOND_MS },
    }),
    ...(recovery?.kind === "switches" && { Recovery: { AfterSeconds: 0 } }),
    ...(recovery?.kind === "waits" &&
      recovery.isWanted && { Recovery: { Obstacle: recovery.reason } }),
  };
}

function reportedCopies(view: StoreView): ClusterVolume[] {
  const users = volumeUsers(view);
  return view.nodes().flatMap((node) => {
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
        Tasks: [...new Set(tasks.map(({ name }) => name))].sort(),
        ...(isStopping && { Stopping: true }),
        ...(bound.size > 0 && { Bound: [...bound].sort() }),
        ...(Object.hasOwn(restored, Name) && { RestoredAt: restored[Name] ?? "" }),
      };
    });
  });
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
        users.getOrInsert(key, []).push(user);
      }
    }
  }
  return users;
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
