/** Reconciles the node of a slot's named volumes with the host of its directories. */
import { describeNodeState, isDown, nodeHostname } from "../../../../../shared/model/node.js";
import { replicaCount } from "../../../../../shared/model/scaling.js";
import { hostDirectories } from "../../../../../shared/model/volumes/host-directories.js";
import type { StoreView } from "../../../../store/core/view.js";
import { DirectoryIndex } from "../directories/directory-index.js";
import { DirectoryPlacement } from "../directories/directory-place.js";
import {
  adviseRelocation,
  chosenNodeId,
  conflictingNode,
  describeTie,
  describeWait,
  directoryTies,
  type HostTie,
  relocateCommand,
} from "../directories/host-ties.js";
import { epochOf } from "../directories/reported-directories.js";
import { moveCommand } from "../lookup/advice.js";
import { awaitedNodes } from "../lookup/awaited-nodes.js";
import { volumesOfSlot } from "../lookup/volume-users.js";
import { slotName, type VolumeUser } from "../model/mounts.js";
import { ANYWHERE, type VolumePlace } from "./slot-placement.js";
import { describeAwaitedNode, isConnected } from "./volume-waits.js";

/** @param named the place of the slot's named volumes, which is the result if it has no directories */
export function withDirectories(
  view: StoreView,
  user: VolumeUser,
  revision: number,
  named: VolumePlace,
): VolumePlace {
  if (named.wait?.for === "backup") return named;
  const [tie, second] = directoryTies(view, user, revision);
  if (tie === undefined) return named === ANYWHERE ? placeWithoutTie(view, user, revision) : named;
  const removed = [tie, second].find((one) => one && view.node(one.nodeId) === undefined);
  if (removed !== undefined) return waitForUser(describeWait(view, removed, "was removed"));
  const conflicting = conflictingNode(view, tie);
  if (conflicting !== undefined)
    return waitForUser(describeConflict(view, tie, nodeHostname(conflicting)));
  if (named.wait?.for === "user") {
    // A volume can be restored only on the host of the directories, so the user must choose that first.
    const host = view.node(tie.nodeId);
    const isAway = host !== undefined && isDown(host);
    return isAway ? waitForUser(describeWait(view, tie, describeNodeState(host))) : named;
  }
  if (second !== undefined)
    return waitForUser(
      `${describePlace(tie)}, and ${describePlace(second)}; ${adviseRelocation(view, second, tie.hostname)}`,
    );
  const other = named.nodeId && view.node(named.nodeId);
  if (other === undefined || other.id === tie.nodeId) return { nodeId: tie.nodeId };
  // Replicas that have their own volumes on several hosts cannot all follow one directory.
  if (tie.slot !== slotName(user) && replicaCount(user.service.frame) > 1) return named;
  const host = nodeHostname(other);
  const [volume] = volumesOfSlot(view, user.service, user.slot, revision);
  const remedy = adviseRelocation(view, tie, host);
  if (volume === undefined)
    return waitForUser(`${describePlace(tie)}, and its volumes are on ${host}; ${remedy}`);
  const move = moveCommand(view, volume, tie.hostname);
  return waitForUser(
    `${describePlace(tie)}, and volume "${volume.name}" is on ${host}: bring the volume along with ${move}, or, ${remedy}`,
  );
}

/** The wait for the nodes of a restored state, unless a user has chosen the host of the slot's directories since. */
export function waitForReports(
  view: StoreView,
  user: VolumeUser,
  revision: number,
): VolumePlace["wait"] {
  const [awaited] = awaitedNodes(view);
  const template = view.revision(user.service.id, revision)?.template;
  if (awaited === undefined || hostDirectories(template).length === 0) return undefined;
  const [path] = new DirectoryPlacement(view, user, revision).paths;
  if (path === undefined) return undefined;
  const [tie] = directoryTies(view, user, revision);
  const facts = tie && view.index(DirectoryIndex).stored.get(tie.slot);
  if (facts?.chosenInEpoch === epochOf(view)) return undefined;
  const choice =
    tie && isConnected(view.node(tie.nodeId))
      ? `go on with the files on ${tie.hostname}: ${relocateCommand(view, tie, tie.hostname)}`
      : undefined;
  const reason = describeAwaitedNode(view, `directory ${path} may have newer files`, choice);
  return { for: isDown(awaited) ? "user" : "backup", reason };
}

function placeWithoutTie(view: StoreView, user: VolumeUser, revision: number): VolumePlace {
  const nodeId = chosenNodeId(view, user);
  if (nodeId !== undefined) return { nodeId };
  const template = view.revision(user.service.id, revision)?.template;
  if (hostDirectories(template).length === 0) return ANYWHERE;
  const path = new DirectoryPlacement(view, user, revision).awaitedPath();
  if (path === undefined) return ANYWHERE;
  const reason = `waits for the node of another task, with which it shares ${path}`;
  return { wait: { for: "peer", reason } };
}

function describeConflict(view: StoreView, tie: HostTie, other: string): string {
  const choices = [other, tie.hostname].map(
    (host) => `with the files on ${host}: ${relocateCommand(view, tie, host)}`,
  );
  return `${describeTie(tie)} had newer files on ${other} when the restored cluster went on with those on ${tie.hostname}: merge them if you need both, and go on ${choices.join(", or ")}`;
}

function describePlace(tie: HostTie): string {
  return `${describeTie(tie)} ${tie.paths.length === 1 ? "is" : "are"} on ${tie.hostname}`;
}

function waitForUser(reason: string): VolumePlace {
  return { wait: { for: "user", reason } };
}
