/** Finds the copy that a request means. Where two could be meant, the request is refused. */
import type { ClusterVolume } from "../../../../../../shared/docker-api/volume.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
  NotFoundError,
} from "../../../../../../shared/errors/cluster-error.js";
import { shortCopyId } from "../../../../../../shared/model/volumes/volume-words.js";
import { findNode } from "../../../../../api/lookup/core/find-object.js";
import { describeOtherKeys } from "../../../../../scheduling/volumes/core/lookup/advice.js";
import {
  findVolume,
  volumesNamed,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { isOnNoNode, listCopies } from "./list-volumes.js";
import { unreportedCopy } from "./volume-checks.js";

export interface CopyChoice {
  /** The name or key of a volume, or the name of a copy that was set aside. */
  readonly volume: string;
  /** The node may have been removed from the cluster. */
  readonly node?: string | undefined;
  /** The beginning of the copy's id. */
  readonly copy?: string | undefined;
}

/** @throws NotFoundError there is no such node, or no replica has that key; InvalidArgumentError */
export function matchingCopies(
  view: StoreView,
  { copy, node, volume }: CopyChoice,
): ClusterVolume[] {
  if (copy === "" || node === "")
    throw new InvalidArgumentError(
      `the ${copy === "" ? "id of the copy" : "name of the node"} is empty`,
    );
  const otherKeys = volume.includes("@") ? describeOtherKeys(view, volume) : undefined;
  if (otherKeys !== undefined) throw new NotFoundError("volume", volume, otherKeys);
  const keys = new Set<string | undefined>([
    volume,
    ...volumesNamed(view, volume).map(({ key }) => key),
  ]);
  const found = listCopies(view)
    .filter(({ Key, Name, Role }) => Name === volume || (keys.has(Key) && Role !== "scratch"))
    .filter(({ CopyID = "" }) => CopyID.startsWith(copy ?? ""));
  if (node === undefined) return found;
  const named = found.filter(({ Hostname, NodeID }) => Hostname === node || NodeID === node);
  if (named.length > 0) return named;
  const { id } = findNode(view, node);
  return found.filter(({ NodeID }) => NodeID === id);
}

/** The current ones among the copies, or all if none is current. */
export function preferCurrent(copies: readonly ClusterVolume[]): readonly ClusterVolume[] {
  const current = copies.filter(({ Role }) => Role === "current");
  return current.length > 0 ? current : copies;
}

/** @throws NotFoundError, FailedPreconditionError unless there is exactly one */
export function onlyCopy(
  copies: readonly ClusterVolume[],
  { copy, node, volume }: CopyChoice,
): ClusterVolume {
  const [first, ...others] = copies;
  if (first === undefined)
    throw new NotFoundError(
      "volume",
      [volume, copy && `with the copy ${copy}`, node && `on ${node}`].filter(Boolean).join(" "),
    );
  if (others.length === 0) return first;
  const hosts = [...new Set(copies.map(({ Hostname }) => Hostname))].sort();
  if (hosts.length === copies.length && copies.every(({ Role }) => Role === first.Role))
    throw new FailedPreconditionError(
      `${hosts.length} nodes have a volume ${volume}: ${hosts.join(", ")}. Name one of them (--node)`,
    );
  const described = copies.map(
    (copy) => `${shortCopyId(copy)} (${copy.Role ?? "new"}, on ${copy.Hostname})`,
  );
  throw new FailedPreconditionError(
    `volume ${volume} has ${copies.length} copies: ${described.join(", ")}. Name one of them (--copy)`,
  );
}

/**
 * A node that the request names is also asked for a volume that it has not reported yet.
 * @throws as `onlyCopy`
 */
export function copyToAccess(
  view: StoreView,
  choice: CopyChoice,
  purpose: "read" | "remove",
): ClusterVolume {
  const all = matchingCopies(view, choice);
  if (all.length === 0 && choice.node !== undefined && choice.copy === undefined)
    return unreportedCopy(findNode(view, choice.node), choice.volume);
  const copy = onlyCopy(purpose === "read" ? preferCurrent(all) : preferNamed(all, choice), choice);
  // Otherwise a repeated removal of the volume would take its last copy too.
  const { copies = [], name } = findVolume(view, copy.Key ?? "") ?? {};
  const isNamed = choice.copy !== undefined || [choice.volume, name].includes(copy.Name);
  if (isNamed || copies.some(({ role }) => role === "current")) return copy;
  throw new FailedPreconditionError(
    `volume ${choice.volume} has only kept copies: ${copy.Name} is on ${copy.Hostname}. Give that name if you mean it`,
  );
}

/** On one node, a name means the volume that has it in the engine. */
function preferNamed(
  copies: readonly ClusterVolume[],
  { copy, volume }: CopyChoice,
): readonly ClusterVolume[] {
  const present = copies.filter((copy) => !isOnNoNode(copy));
  const named = present.find(({ Name, Role }) => Name === volume && Role !== "kept");
  const isClear = copy === undefined && present.every(({ NodeID }) => NodeID === named?.NodeID);
  return named && isClear ? [named] : copies;
}
