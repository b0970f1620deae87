/** Finds the volume that a move or a revert means, where replicas have volumes of one name. */
import type { ClusterVolume } from "../../../../../../shared/docker-api/volume.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
  UnavailableError,
} from "../../../../../../shared/errors/cluster-error.js";
import { isKeptBackup } from "../../../../../../shared/model/backup.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../../../../shared/model/node.js";
import type { Volume, VolumeCopy } from "../../../../../../shared/records/volume.js";
import { findNode } from "../../../../../api/lookup/core/find-object.js";
import {
  lastKeptCopy,
  moveCommand,
  revertCommand,
} from "../../../../../scheduling/volumes/core/lookup/advice.js";
import { mayBeOutdated } from "../../../../../scheduling/volumes/core/lookup/awaited-nodes.js";
import {
  backupKeyOf,
  findDistributed,
  findVolume,
  operationOf,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { setOf } from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { volumeOf } from "../copies.js";
import type { RequestFor } from "../operation-request.js";
import { groupsOfSet, leaseOf } from "../steps/standby-moment.js";
import { type CopyChoice, matchingCopies, onlyCopy, preferCurrent } from "./choose-copy.js";

export interface RevertChoice extends CopyChoice {
  /** The user means the standby of the current copy, and not a kept copy. */
  readonly standby?: boolean;
}

/**
 * A repeated request also finds the volume that has left the node which it names.
 * @returns its key
 * @throws NotFoundError, FailedPreconditionError
 */
export function volumeToMove(
  view: StoreView,
  choice: CopyChoice,
  target: Node | undefined,
): string {
  const { node, volume } = choice;
  const named = matchingCopies(view, choice);
  const from = node === undefined ? undefined : nodeHostname(findNode(view, node));
  const arrived =
    target &&
    matchingCopies(view, { volume, node: target.id }).find(
      ({ Origin, Role }) => Role === "current" && Origin?.Kind === "move" && Origin.From === from,
    );
  if (arrived && named.every(({ Key }) => Key === arrived.Key)) return keyOf(arrived);
  const copy = onlyCopy(preferCurrent(named), choice);
  const key = keyOf(copy);
  if (copy.Role === "current") return key;
  throw new FailedPreconditionError(
    `the copy of volume ${key} on ${copy.Hostname} is not the current one, and only that can be moved: see \`skep volume ls\``,
  );
}

/** The target of a move that names none. A repeated request follows the running move. @throws InvalidArgumentError */
export function standbyToMoveTo(view: StoreView, key: string): NodeId {
  const running = operationOf(view, key);
  if (running?.operation === "move" && running.by === "user") return running.nodeId;
  const standbyId = leaseOf(volumeOf(view, key))?.standbyId;
  if (standbyId !== undefined) return standbyId;
  throw new InvalidArgumentError(
    `volume ${key} has no standby: name the node that gets it with --to`,
  );
}

/** A move that names no node keeps the set together, so that its volumes still have one moment. */
export function volumesToSwitch(view: StoreView, key: string, standbyId: NodeId): string[] {
  return withOthersOfSet(view, key, (other) => leaseOf(other)?.standbyId === standbyId);
}

/** A move that names its node takes only the volume's group. There is a warning for each other group of its set. */
export function leftBehindWarnings(view: StoreView, key: string, target: Node): string[] {
  const [, ...others] = groupsOfSet(view, key);
  return others.flatMap((group) => {
    const [first] = group;
    const home = first && currentCopy(first);
    if (first === undefined || home === undefined) return [];
    const keys = group.map((volume) => volume.key).join(" with ");
    const move = moveCommand(view, first, nodeHostname(target));
    return `volume ${keys} stays on ${home.hostname}, and no longer shares its standby with ${key}: to take it along, run ${move}`;
  });
}

/** @throws NotFoundError, FailedPreconditionError */
export function copyToRevertTo(
  view: StoreView,
  choice: RevertChoice,
): Pick<RequestFor<"revert">, "copy" | "fromStandby" | "volumes"> {
  if (choice.standby === true) {
    if (choice.copy !== undefined)
      throw new InvalidArgumentError("choose either the standby or a kept copy");
    const current = onlyCopy(preferCurrent(matchingCopies(view, choice)), choice);
    return { volumes: [keyOf(current)], fromStandby: true };
  }
  const data = dataToRevert(view, choice);
  if (data !== undefined)
    return { volumes: [data.key], ...(choice.copy !== undefined && { copy: choice.copy }) };
  const all = matchingCopies(view, choice);
  const needsChoice = ({ Key = "", Role }: ClusterVolume): boolean =>
    Role === "current" && choice.copy !== undefined && mayBeOutdated(view, volumeOf(view, Key));
  // The snapshot before a release must be named.
  const isMeant = ({ IsSnapshot, Name }: ClusterVolume): boolean =>
    IsSnapshot !== true || choice.copy !== undefined || Name === choice.volume;
  const kept = all.filter((copy) => (copy.Role === "kept" && isMeant(copy)) || needsChoice(copy));
  const keys = new Set(kept.map(keyOf));
  if (all.length > 0 && kept.length === 0)
    throw new FailedPreconditionError(
      choice.copy === undefined
        ? `volume ${choice.volume} has no kept copy${choice.node === undefined ? "" : ` on ${choice.node}`}${describeWhole(view, choice.volume)}`
        : `copy ${choice.copy} of volume ${choice.volume} is the current one`,
    );
  // Without a choice, the operation takes the copy that was replaced last.
  if (kept.length > 1 && keys.size === 1 && (choice.copy ?? choice.node) === undefined)
    return { volumes: [...keys].flatMap((key) => volumesToRevert(view, key)) };
  const copy = onlyCopy(kept, choice);
  const volumes = volumesToRevert(view, keyOf(copy), copy.CopyID);
  return { volumes, copy: copy.CopyID ?? copy.Name };
}

/**
 * The copies of a set that were replaced together, as in a takeover, have one moment. So they return together.
 * @param copyId by default the copy that was replaced last
 */
function volumesToRevert(view: StoreView, key: string, copyId?: string): string[] {
  const volume = volumeOf(view, key);
  const kept =
    copyId === undefined
      ? lastKeptCopy(view, volume)
      : volume.copies.find(({ id }) => id === copyId);
  if (kept?.replacedAtMs === undefined) return [key];
  const wasReplacedWithIt = ({ nodeId, replacedAtMs, role }: VolumeCopy): boolean =>
    role === "kept" && nodeId === kept.nodeId && replacedAtMs === kept.replacedAtMs;
  return withOthersOfSet(view, key, ({ copies }) => copies.some(wasReplacedWithIt));
}

function withOthersOfSet(
  view: StoreView,
  key: string,
  takesPart: (other: Volume) => boolean,
): string[] {
  const others = setOf(view, key).filter((other) => other.key !== key && takesPart(other));
  return [key, ...others.map((other) => other.key)];
}

/**
 * The replicated or shared data that the choice means as a whole. Undefined if it means one copy.
 * @throws FailedPreconditionError it could mean either
 */
function dataToRevert(view: StoreView, choice: CopyChoice): Volume | undefined {
  const { volume: data } = findDistributed(view, backupKeyOf(view, choice.volume)) ?? {};
  if (data === undefined || choice.node !== undefined) return undefined;
  if (data.key === choice.volume) return data;
  const { copy: id } = choice;
  if (id !== undefined) {
    if (matchingCopies(view, choice).length === 0) return data;
    if (!data.backups.snapshots.some((backup) => backup.id.startsWith(id))) return undefined;
    throw new FailedPreconditionError(
      `${id} is the beginning of the ids of a copy and of a backup: give more of the id`,
    );
  }
  // The name of the data is also the key of its first member.
  const member = findVolume(view, choice.volume);
  const kept = member && lastKeptCopy(view, member);
  if (member === undefined || kept === undefined) return data;
  throw new FailedPreconditionError(
    `${member.key} names replicated data, and also one of its members. To revert that member alone, run ${revertCommand(view, member, kept)}${describeWhole(view, member.key)}`,
  );
}

/** A further sentence, if the key is a member's and the replicated data can be reverted as a whole. */
function describeWhole(view: StoreView, key: string): string {
  const { memberOf } = findVolume(view, key) ?? {};
  const data = memberOf === undefined ? undefined : findVolume(view, memberOf);
  if (!data?.backups.snapshots.some(isKeptBackup)) return "";
  return `. To overwrite the data of all members with what they had before a restore, run \`skep volume revert ${data.key}\``;
}

function keyOf({ Hostname, Key, Name }: ClusterVolume): string {
  if (Key !== undefined) return Key;
  throw new UnavailableError(`the cluster has no record of volume ${Name} on ${Hostname} yet`);
}
