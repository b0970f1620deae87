/** Removes one copy of a volume from its node, or only from its record if no node has it any more. */
import type { FastifyRequest } from "fastify";

import type { ClusterVolume } from "../../../../shared/docker-api/volume.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import type { Volume } from "../../../../shared/records/volume.js";
import { writerFor } from "../../../api/access/client-writer.js";
import { type ApiContext, readCommitted } from "../../../api/api-context.js";
import { continueAt } from "../../../api/forwarding.js";
import { idempotent } from "../../../api/request-input.js";
import {
  findVolume,
  operationOf,
  volumesNamed,
} from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { nodesWithSnapshots } from "../../../scheduling/volumes/core/model/snapshot-holders.js";
import { currentCopy } from "../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Transaction } from "../../../store/store-access.js";
import { VOLUME_ACCESS } from "../memory.js";
import { afterRemoval } from "../operations/core/standbys/drop-snapshots.js";
import {
  type CopyChoice,
  copyToAccess,
  matchingCopies,
} from "../operations/core/user-requests/choose-copy.js";
import { isOnNoNode } from "../operations/core/user-requests/list-volumes.js";
import {
  checkIdle,
  checkUnused,
  reachableNode,
} from "../operations/core/user-requests/volume-checks.js";
import { putVolume } from "../records/write-volumes.js";
import { namingNode } from "./name-node.js";
import { untilReported } from "./until-reported.js";

/** @throws NotFoundError, FailedPreconditionError, UnavailableError */
export async function removeCopy(
  request: FastifyRequest,
  context: ApiContext,
  choice: CopyChoice,
  signal: AbortSignal,
): Promise<void> {
  if (await readCommitted(context, (view) => hasOnlySnapshots(view, choice))) {
    await writerFor(request, context).update((tx) => forgetSnapshots(tx, choice));
    return;
  }
  const copy = await readCommitted(context, (view) => copyToRemove(view, choice));
  // Once the current copy is gone, its name would mean another copy to a leader.
  // A leader of release 0.5.0 has this route too, but it lacks `/snapshots`.
  if (copy.Role === "current" && copy.CopyID !== undefined)
    continueAt(request, context, { url: `${pathOf(copy)}?node=${copy.NodeID}&ifPresent=1` });
  if (isOnNoNode(copy)) {
    await writerFor(request, context).update(
      (tx) => forget(tx, choice),
      idempotent(request, "forget-copy", () => undefined),
    );
    return;
  }
  const { memory, store } = context.host.manager();
  const volumes = memory.get(VOLUME_ACCESS);
  const { CopyID: id, Name: name } = copy;
  const node = reachableNode(store.committed, copy);
  checkUnused(store.committed, copy);
  const key = copy.Key ?? "";
  const before = findVolume(store.committed, key);
  if (copy.Role === "current" && predatesRestoredState(before))
    await writerFor(request, context).update((tx) => expectRemoval(tx, key));
  if (id === undefined || node.description?.VolumeDetails === undefined) {
    await namingNode(node, volumes.remove(node.id, name, signal));
    return;
  }
  const order = { kind: "discard", copy: { name, id } } as const;
  await namingNode(node, volumes.carryOut(node.id, order, { signal }));
  await untilReported(context, node.id, (details) => details[name]?.ID !== id);
  if (copy.Role !== "current" || before === undefined || !hasSnapshots(store.committed, before))
    return;
  continueAt(request, context, {
    url: `${pathOf(copy)}/snapshots`,
    progress: `volume ${name} was removed from ${copy.Hostname}, but its snapshots may remain`,
  });
  await writerFor(request, context).update((tx) => giveUpSnapshots(tx, before, id));
}

/** Removes a current copy for a follower. A former leader may have done so already. */
export async function removeIfPresent(
  request: FastifyRequest,
  context: ApiContext,
  choice: CopyChoice & { readonly copy: string },
  signal: AbortSignal,
): Promise<void> {
  const { copy, volume } = choice;
  const copies = await readCommitted(context, (view) => matchingCopies(view, { copy, volume }));
  if (copies.length > 0) await removeCopy(request, context, choice, signal);
  else await finishRemoval(request, context, { key: volume, copyId: copy });
}

/**
 * The last step of a removal that another manager has carried out. A repetition changes nothing.
 * The copy may still be listed, because its node can be lost before it has reported the removal.
 */
export async function finishRemoval(
  request: FastifyRequest,
  context: ApiContext,
  { copyId, key }: { readonly key: string; readonly copyId: string },
): Promise<void> {
  await writerFor(request, context).update((tx) => {
    const volume = findVolume(tx.view, key);
    if (volume !== undefined) giveUpSnapshots(tx, volume, copyId);
  });
}

function pathOf({ CopyID = "", Key = "" }: ClusterVolume): string {
  return `/skep/v1/volumes/${encodeURIComponent(Key)}/copies/${encodeURIComponent(CopyID)}`;
}

function copyToRemove(view: StoreView, choice: CopyChoice): ClusterVolume {
  const copy = copyToAccess(view, choice, "remove");
  if (!isBesideBackup(view, copy)) checkIdle(view, copy.Key ?? choice.volume);
  return copy;
}

/** A backup reads only the current copy. It begins by its schedule, and may take hours. */
function isBesideBackup(view: StoreView, { Key = "", Role }: ClusterVolume): boolean {
  return Role === "kept" && operationOf(view, Key)?.operation === "backup";
}

function predatesRestoredState(volume: Volume | undefined): boolean {
  return volume?.copies.some(({ doubt }) => doubt !== undefined) === true;
}

/** In a restored state, tasks would otherwise wait for the copy to appear on another host. */
function expectRemoval(tx: Transaction, key: string): void {
  const volume = findVolume(tx.view, key);
  if (volume !== undefined)
    putVolume(tx, { ...volume, copies: volume.copies.map(({ doubt: _settled, ...copy }) => copy) });
}

/** The engine's own commands can remove the last copy while a former standby is away. */
function hasOnlySnapshots(view: StoreView, { copy, node, volume: key }: CopyChoice): boolean {
  const named = volumesNamed(view, key);
  const isUnique = named.every((volume) => volume.key === key);
  const isEmpty = findVolume(view, key)?.copies.length === 0;
  return (
    (copy ?? node) === undefined && isUnique && isEmpty && nodesWithSnapshots(view, key).length > 0
  );
}

function forgetSnapshots(tx: Transaction, choice: CopyChoice): void {
  const volume = findVolume(tx.view, choice.volume);
  if (volume === undefined || !hasOnlySnapshots(tx.view, choice))
    throw new FailedPreconditionError(
      `volume ${choice.volume} has just changed, so nothing was removed`,
    );
  checkIdle(tx.view, volume.key);
  putVolume(tx, afterRemoval(tx.view, volume, undefined));
}

function hasSnapshots(view: StoreView, { key, standby }: Volume): boolean {
  return standby !== undefined || nodesWithSnapshots(view, key).length > 0;
}

/** @param before the record before the removal of its current copy, which may have taken the record along */
function giveUpSnapshots(tx: Transaction, before: Volume, copyId: string): void {
  const volume = findVolume(tx.view, before.key) ?? before;
  const { id = copyId } = currentCopy(volume) ?? {};
  if (id === copyId) putVolume(tx, afterRemoval(tx.view, volume, copyId));
}

function forget(tx: Transaction, choice: CopyChoice): void {
  const copy = copyToRemove(tx.view, choice);
  const volume = findVolume(tx.view, copy.Key ?? "");
  if (volume === undefined || !isOnNoNode(copy))
    throw new FailedPreconditionError(
      `node ${copy.Hostname} has just reported volume ${choice.volume} again, so nothing was removed`,
    );
  if (copy.Role === "current") giveUpSnapshots(tx, volume, copy.CopyID ?? "");
  else putVolume(tx, { ...volume, copies: volume.copies.filter(({ id }) => id !== copy.CopyID) });
}
