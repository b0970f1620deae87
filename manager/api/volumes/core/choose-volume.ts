/** Finds the volume that a move or a revert means, where replicas have volumes of one name. */
import type { ClusterVolume } from "../../../../shared/docker-api/volume.js";
import {
  FailedPreconditionError,
  UnavailableError,
} from "../../../../shared/errors/cluster-error.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import type { StoreView } from "../../../store/core/view.js";
import type { OperationRequest } from "../../../volume-operations/core/request.js";
import { backupKeyOf, findDistributed } from "../../../volumes/core/read-volumes.js";
import { findNode } from "../../core/find-object.js";
import { type CopyChoice, matchingCopies, onlyCopy, preferCurrent } from "./choose-copy.js";

/**
 * A repeated request also finds the volume that has left the node which it names.
 * @returns its key
 * @throws NotFoundError, FailedPreconditionError
 */
export function volumeToMove(view: StoreView, choice: CopyChoice, target: Node): string {
  const { node, volume } = choice;
  const named = matchingCopies(view, choice);
  const from = node === undefined ? undefined : nodeHostname(findNode(view, node));
  const arrived = matchingCopies(view, { volume, node: target.id }).find(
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

/** @throws NotFoundError, FailedPreconditionError */
export function copyToRevertTo(
  view: StoreView,
  choice: CopyChoice,
): Pick<OperationRequest, "copy" | "volumes"> {
  // The copy of a single member is chosen by its node.
  const { volume } = findDistributed(view, backupKeyOf(view, choice.volume)) ?? {};
  if (volume !== undefined && choice.node === undefined)
    return { volumes: [volume.key], ...(choice.copy !== undefined && { copy: choice.copy }) };
  const all = matchingCopies(view, choice);
  const kept = all.filter(({ Role }) => Role === "kept");
  const keys = new Set(kept.map(keyOf));
  if (all.length > 0 && kept.length === 0)
    throw new FailedPreconditionError(
      choice.copy === undefined
        ? `volume ${choice.volume} has no kept copy${choice.node === undefined ? "" : ` on ${choice.node}`}`
        : `copy ${choice.copy} of volume ${choice.volume} is the current one`,
    );
  // Without a choice, the operation takes the copy that was replaced last.
  if (kept.length > 1 && keys.size === 1 && (choice.copy ?? choice.node) === undefined)
    return { volumes: [...keys] };
  const copy = onlyCopy(kept, choice);
  return { volumes: [keyOf(copy)], copy: copy.CopyID ?? copy.Name };
}

function keyOf({ Hostname, Key, Name }: ClusterVolume): string {
  if (Key !== undefined) return Key;
  throw new UnavailableError(`the cluster has no record of volume ${Name} on ${Hostname} yet`);
}
