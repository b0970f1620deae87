/** The data on a host that only a user can take elsewhere: directories, and anonymous volumes. */
import type { NodeId } from "../../../../../shared/model/ids.js";
import { type Node, nodeAvailability, nodeHostname } from "../../../../../shared/model/node.js";
import type { Service } from "../../../../../shared/model/service.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import {
  hostDirectories,
  isOnNetwork,
  pathsOverlap,
} from "../../../../../shared/model/volumes/host-directories.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { awaitedCopies, waitsForAnonymousVolumes } from "../model/anonymous-volumes.js";
import { parseSlot, slotName, type VolumeUser } from "../model/mounts.js";
import { DirectoryIndex } from "./directory-index.js";
import { DirectoryPlacement } from "./directory-place.js";
import { isInUse, mountedDirectories, type SlotDirectory } from "./mounted-directories.js";

export interface HostTie {
  /** The node may have been removed. */
  readonly nodeId: NodeId;
  readonly hostname: string;
  /** The slot whose data it is. A slot that has not run yet is tied to the data of another. */
  readonly slot: string;
  readonly kind: "directory" | "anonymous volume";
  /** The paths of directories on the host, or of anonymous volumes in the container. */
  readonly paths: readonly string[];
}

/** One tie for each host that has directories of the slot. */
export function directoryTies(view: StoreView, user: VolumeUser, revision: number): HostTie[] {
  if (hostDirectories(view.revision(user.service.id, revision)?.template).length === 0) return [];
  const ties = new Map<string, HostTie>();
  for (const used of new DirectoryPlacement(view, user, revision).locate()) {
    const tie = ties.get(used.nodeId) ?? { ...tieOf(used), paths: [] };
    ties.set(used.nodeId, { ...tie, paths: [...new Set([...tie.paths, used.path])] });
  }
  return [...ties.values()];
}

export function tieOf({ hostname, nodeId, path, slot }: SlotDirectory): HostTie {
  return { nodeId: nodeId as NodeId, hostname, slot, kind: "directory", paths: [path] };
}

export function anonymousTie(
  view: StoreView,
  user: VolumeUser,
  revision: number,
): HostTie | undefined {
  const copies = awaitedCopies(view, user, revision);
  const node = copies[0]?.node;
  if (node === undefined) return undefined;
  const paths = copies.map(({ Target }) => Target);
  const host = { nodeId: node.id, hostname: nodeHostname(node) };
  return { ...host, slot: slotName(user), kind: "anonymous volume", paths };
}

/** The node that a user has chosen for the slot, until a task has started there. */
export function chosenNodeId(view: StoreView, user: VolumeUser): NodeId | undefined {
  if (!view.index(DirectoryIndex).isRelocated(user.service.frame.Name ?? "")) return undefined;
  const { service } = user;
  const id = findRecord(view, "directories", slotName(user))?.facts.chosenNodeId;
  // The choice ends if the service has been freed from its hosts since.
  const hasData =
    mountedDirectories(view, user, service.revision).length > 0 ||
    waitsForAnonymousVolumes(view, service, service.revision);
  return id === undefined || !hasData ? undefined : view.node(id as NodeId)?.id;
}

/** The node with later files than those on which a restored state has started the tie's slot. */
export function conflictingNode(view: StoreView, { slot }: HostTie): Node | undefined {
  const id = view.index(DirectoryIndex).stored.get(slot)?.conflictingNodeId;
  return id === undefined ? undefined : view.node(id as NodeId);
}

/** `directory /srv/app`, or `anonymous volume at /data`. */
export function describeTie({ kind, paths }: Pick<HostTie, "kind" | "paths">): string {
  const list = paths.join(", ");
  if (kind === "directory") return paths.length === 1 ? `directory ${list}` : `directories ${list}`;
  return `anonymous ${paths.length === 1 ? "volume" : "volumes"} at ${list}`;
}

/** @param state what keeps the task from that node, as a phrase that follows "which" */
export function describeWait(view: StoreView, tie: HostTie, state: string): string {
  const verb = tie.paths.length === 1 ? "is" : "are";
  return `${describeTie(tie)} ${verb} on node ${tie.hostname}, which ${state}; ${adviseActivation(view, tie)}${adviseRelocation(view, tie)}`;
}

/** The first of two choices, if only a drain or a pause keeps the task from its node. */
function adviseActivation(view: StoreView, { hostname, nodeId }: HostTie): string {
  const node = view.node(nodeId);
  if (node?.status.state !== "ready" || nodeAvailability(node) === "active") return "";
  return `to start there, run \`skep node update --availability active ${hostname}\`; `;
}

/** A clause that begins with "to". */
export function adviseRelocation(view: StoreView, tie: HostTie, target = "NODE"): string {
  const command = relocateCommand(view, tie, target);
  const host = target === "NODE" ? "another host" : target;
  if (tie.kind !== "directory") return `to start on ${host} without that data, run ${command}`;
  const mounting = nodeWithShare(view, tie);
  if (mounting === undefined) return `to start on ${host}, copy the data there and run ${command}`;
  return `to start on ${host}, run ${command}, but copy the data first unless ${tie.hostname} has the same network file system there as ${nodeHostname(mounting)} (release 0.5.0 does not report it)`;
}

/** A node with a network file system at all paths of the tie, if the tie's own node reports none anywhere. */
function nodeWithShare(view: StoreView, { nodeId, paths }: HostTie): Node | undefined {
  if (view.node(nodeId)?.description?.NetworkMounts !== undefined) return undefined;
  return view
    .nodes()
    .find(({ description }) => paths.every((path) => isOnNetwork(description, path)));
}

export function relocateCommand(view: StoreView, tie: HostTie, target: string): string {
  const { owner } = parseSlot(tie.slot);
  const sharing = sharingOwners(view, [owner], tie.nodeId).filter(
    (name) => name === owner || view.serviceByName(name) !== undefined,
  );
  const hasOtherHosts = sharing
    .flatMap((name) => tiesOfOwner(view, name))
    .some(({ nodeId }) => nodeId !== tie.nodeId);
  // A host of the same name may have joined since the node was removed.
  const source = view.node(tie.nodeId) === undefined ? tie.nodeId : tie.hostname;
  const from = hasOtherHosts ? `--from ${source} ` : "";
  return `\`skep service relocate ${from}--to ${target} ${sharing.join(" ")}\``;
}

/** The names of these services, and of all that have files in common with them on the node. They may be removed. */
export function sharingOwners(
  view: StoreView,
  owners: readonly string[],
  nodeId: NodeId,
): string[] {
  const onNode = view
    .index(DirectoryIndex)
    .used.filter((used) => used.nodeId === nodeId && !used.isOnNetwork && isInUse(view, used));
  const group = new Set(owners);
  for (const name of group) {
    const own = onNode.filter(({ slot }) => parseSlot(slot).owner === name);
    for (const other of onNode)
      if (own.some(({ path }) => pathsOverlap(path, other.path)))
        group.add(parseSlot(other.slot).owner);
  }
  return [...group].sort();
}

/** The data of all slots of the service with this name, also of those that are scaled away. */
export function tiesOfOwner(view: StoreView, name: string): HostTie[] {
  const directories = view
    .index(DirectoryIndex)
    .used.filter((used) => parseSlot(used.slot).owner === name);
  const service = view.serviceByName(name);
  const users = service === undefined ? [] : slotsOfService(view, service);
  const ofSlots = users.flatMap((user) => [
    ...directoryTies(view, user, user.service.revision),
    anonymousTie(view, user, user.service.revision),
  ]);
  return [
    ...directories.filter((used) => isInUse(view, used)).map(tieOf),
    ...ofSlots
      .filter((tie) => tie !== undefined)
      .filter((tie) => parseSlot(tie.slot).owner === name),
  ];
}

/** The first slot counts also while the service has no replica. */
export function slotsOfService(view: StoreView, service: Service): VolumeUser[] {
  const active = view.tasksOfService(service.id).filter(({ desired }) => shouldRun(desired));
  const slots = new Set(active.map(({ slot }) => slot));
  return (slots.size === 0 ? [1] : [...slots])
    .sort((a, b) => a - b)
    .map((slot) => ({ service, slot }));
}
