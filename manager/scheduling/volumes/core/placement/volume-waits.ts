/** Why a task cannot start on its volumes, with the commands by which a user chooses. */
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import {
  isDown,
  isUnconfirmed,
  type Node,
  nodeHostname,
} from "../../../../../shared/model/node.js";
import { shortCopyId } from "../../../../../shared/model/volumes/volume-words.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import {
  adviseStart,
  lastKeptCopy,
  moveBeforeRevert,
  moveCommand,
  revertCommand,
} from "../lookup/advice.js";
import { awaitedNodes } from "../lookup/awaited-nodes.js";
import { volumesNamed } from "../lookup/read-volumes.js";
import { isNumbered } from "../model/mounts.js";
import { reportOf } from "../model/reports.js";
import {
  currentCopy,
  currentNode,
  hasBackups,
  hasStandby,
  isLostMember,
  mayHaveBackups,
  nodesWithLastSnapshots,
  nodesWithMoment,
} from "../model/volume-state.js";

/** The reason is stored with the task, so its length has a limit. */
const COPIES_SHOWN = 5;

/** @param target the only node on which the task can start */
export function describeAbsent(view: StoreView, volume: Volume, target?: Node): string {
  const { key, name, slots } = volume;
  const node = currentNode(view, volume);
  if (node !== undefined && isUnconfirmed(node))
    return describeUnconfirmed(name, nodeHostname(node));
  const host = target && nodeHostname(target);
  const slot =
    node === undefined && volumesNamed(view, name).length > 1 ? slots.find(isNumbered) : undefined;
  const label = slot === undefined ? "" : `--label skep.slot=${slot} `;
  const empty = `start empty with \`docker volume create ${label}${name}\` on ${host ?? "a node"}`;
  const restore = `restore it with \`skep backup restore ${host === undefined ? "" : `--node ${host} `}${key}\``;
  if (node?.status.state !== "ready" && hasStandby(view, volume))
    return `volume "${name}" has lost its primary, and has a standby on ${volume.standby?.node?.hostname ?? ""}: see \`skep volume inspect ${key}\`, or ${empty}`;
  const formers = nodesWithMoment(view, volume, currentCopy(volume));
  const former = formers.find((other) => !isDown(other)) ?? formers[0];
  if (node?.status.state !== "ready" && former !== undefined)
    return `volume "${name}" has lost its primary, and has a former standby on ${nodeHostname(former)}: ${isDown(former) ? "once that host is back, " : ""}start it with ${adviseStart(view, volume, former)}, or ${empty}`;
  if (node?.status.state !== "ready" && !hasBackups(volume) && mayHaveBackups(view, volume))
    return `volume "${name}" may have backups that are newer than the restored state: find them with \`skep backup ls --refresh\`, or ${empty}`;
  if (node?.status.state === "ready" || (node !== undefined && !hasBackups(volume)))
    return `volume "${name}" is only on ${nodeHostname(node)}: take it along with ${moveCommand(view, volume, host ?? "NODE")}, or ${empty}`;
  if (node !== undefined)
    return `volume "${name}" is on ${nodeHostname(node)}, which is not ready, and has backups: ${restore}, or ${empty}`;
  const kept = lastKeptCopy(view, volume);
  const choices: string[] = [];
  if (currentCopy(volume)?.doubt === "missing")
    choices.push("wait for the host that it may have moved to");
  if (isLostMember(view, volume)) choices.push("wait for a ready member that has the data");
  if (hasBackups(volume)) choices.push(restore);
  if (kept !== undefined) choices.push(describeReturn(view, volume, kept));
  const [holder] = nodesWithLastSnapshots(view, volume);
  if (holder !== undefined && choices.length === 0)
    return `volume "${name}" is missing, and only snapshots in the pool of ${nodeHostname(holder)} remain: see ${docsCommand("standbys")}, or ${empty}`;
  return `volume "${name}" is missing${hasBackups(volume) ? ", and has backups" : ""}: ${choices.join(", ")}, or ${empty}`;
}

function describeReturn(view: StoreView, volume: Volume, kept: VolumeCopy): string {
  const move = moveBeforeRevert(view, volume, kept);
  return `return to a kept copy with ${move}${revertCommand(view, volume, kept)}`;
}

export function describeUndecided({ hostname, name }: VolumeCopy): string {
  const page = docsCommand("volume-details a-copy-whose-owner-is-unknown");
  return `the copy of volume "${name}" on ${hostname} may have the data of another replica: see ${page}`;
}

function describeUnconfirmed(name: string, hostname: string): string {
  return `volume "${name}" may be on ${hostname}, which has not connected since the cluster was restored`;
}

/**
 * Why nothing starts on a volume, or reads it, while a restored state awaits nodes.
 * @param volume undefined if the state knows no copy of that name
 */
export function describeAwaited(view: StoreView, name: string, volume?: Volume): string {
  const copy = volume && currentCopy(volume);
  const home = volume && currentNode(view, volume);
  const choice =
    volume && copy && isConnected(home)
      ? `go on with the copy on ${copy.hostname}: \`skep volume revert --copy ${shortCopyId({ CopyID: copy.id })} ${volume.key}\``
      : undefined;
  return describeAwaitedNode(view, `volume "${name}" may have a newer copy`, choice);
}

/** Whether the node is ready, and not only according to a restored state. */
export function isConnected(node: Node | undefined): boolean {
  return node?.status.state === "ready" && !isUnconfirmed(node);
}

/**
 * @param doubt a clause that the awaited host completes
 * @param choice how the user can go on without that host
 */
export function describeAwaitedNode(view: StoreView, doubt: string, choice?: string): string {
  const [node, ...others] = awaitedNodes(view);
  const hostname = node === undefined ? "a node" : nodeHostname(node);
  const more = others.length === 0 ? "" : " (nor have other nodes)";
  const reason = `${doubt} on ${hostname}, which has not connected since the cluster was restored${more}`;
  if (node === undefined || !isDown(node)) return reason;
  // The id names the node alone, also if another host has taken its name.
  const choices = ["start that host", `give it up with \`skep node rm --force ${node.id}\``];
  if (choice !== undefined) choices.push(choice);
  return `${reason}: ${choices.join(", or ")}`;
}

export function describeSplitGroup(view: StoreView, volumes: readonly Volume[]): string {
  const places = volumes.map(
    (volume) => `volume "${volume.name}" is on ${currentCopy(volume)?.hostname ?? "another node"}`,
  );
  const [target = "NODE"] = volumes.map((volume) => currentCopy(volume)?.hostname);
  const moves = volumes
    .filter((volume) => currentCopy(volume)?.hostname !== target)
    .map((volume) => moveCommand(view, volume, target));
  return `${places.join(", and ")}: bring them together with ${moves.join(" and ")}`;
}

export function describeOutdated({ hostname, name }: VolumeCopy): string {
  return `${hostname} has an outdated copy of volume "${name}", which is not set aside yet: see \`skep volume ls\``;
}

export function describeCopies(
  view: StoreView,
  name: string,
  copies: readonly VolumeCopy[],
): string {
  const places = copies.map(({ hostname, nodeId }) => {
    const { slot = "" } = reportOf(view.node(nodeId), name) ?? {};
    return `${hostname} (${slot === "" ? "restored, or made by hand" : `created for ${slot}`})`;
  });
  // Copies that no service has used are separate volumes, so none is a kept copy of another.
  const { key } =
    volumesNamed(view, name).find((volume) =>
      copies.every((copy) => volume.copies.includes(copy)),
    ) ?? {};
  const means =
    key === undefined ? "a constraint on its node" : `\`skep volume revert --node NODE ${key}\``;
  const more = places.length > COPIES_SHOWN ? ["others"] : [];
  return (
    `volume "${name}" has copies on ${[...places.sort().slice(0, COPIES_SHOWN), ...more].join(" and ")}: ` +
    `choose one with ${means}`
  );
}
