/**
 * Changes of the cluster object. There is exactly one, created once, and its epoch never decreases.
 */
import {
  AlreadyExistsError,
  FailedPreconditionError,
  NotFoundError,
} from "../../../../shared/errors/cluster-error.js";
import type { Cluster } from "../../../../shared/model/cluster.js";
import type { ChangeOf } from "../change.js";
import type { Draft } from "../draft.js";
import { expectVersion } from "./preconditions.js";

export function createCluster(draft: Draft, cluster: Cluster): void {
  const present = draft.state.cluster();
  if (present !== undefined) throw new AlreadyExistsError("cluster", present.id);
  const { atMs, sequence } = draft;
  draft.setCluster(undefined, {
    ...cluster,
    version: sequence,
    createdAtMs: atMs,
    updatedAtMs: atMs,
  });
}

export function updateCluster(draft: Draft, change: ChangeOf<"update-cluster">): void {
  const before = draft.state.cluster();
  if (before === undefined) throw new NotFoundError("swarm", "cluster");
  expectVersion("swarm", before, change.expectedVersion);
  const { spec = before.spec, joinTokens = before.joinTokens } = change;
  const { authority = before.authority, epoch = before.epoch } = change;
  const { clientCertificates = before.clientCertificates } = change;
  const { dataPath = before.dataPath, networkKeys = before.networkKeys } = change;
  // A new authority ends the rotation.
  const formerRotation = change.authority === undefined ? before.rootRotation : undefined;
  const { rootRotation = formerRotation } = change;
  const isLocked = spec.EncryptionConfig?.AutoLockManagers === true;
  const unlockKey = isLocked ? (change.unlockKey ?? before.unlockKey) : undefined;
  const { unlockKeyUnseen } = change.unlockKey === undefined ? before : change;
  const isUnseen = isLocked && unlockKeyUnseen;
  if (epoch < before.epoch)
    throw new FailedPreconditionError(
      `the epoch of the cluster is ${before.epoch} and cannot go back to ${epoch}`,
    );
  // Changes made by the system (a renewed certificate, a raised epoch) keep the version, so that
  // they do not make a user's concurrent update stale.
  const byUser =
    change.spec !== undefined || change.joinTokens !== undefined || change.dataPath !== undefined;
  const { unlockKey: _key, unlockKeyUnseen: _unseen, rootRotation: _rotation, ...others } = before;
  draft.setCluster(before, {
    ...others,
    version: byUser ? draft.sequence : before.version,
    updatedAtMs: draft.atMs,
    spec,
    joinTokens,
    authority,
    epoch,
    ...(clientCertificates !== undefined && { clientCertificates }),
    ...(dataPath !== undefined && { dataPath }),
    ...(networkKeys !== undefined && { networkKeys }),
    ...(unlockKey !== undefined && { unlockKey }),
    ...(isUnseen === true && { unlockKeyUnseen: true }),
    ...(rootRotation !== undefined && { rootRotation }),
    ...(change.hasRouted === true && { hasRouted: true }),
  });
}
