/** Restores a cluster from a backup: this host becomes its only manager, under a new node id. */
import type { RestoreSteps } from "../../manager/api/api-host.js";
import { createAuthority } from "../../manager/certificates/ca/authority.js";
import { newJoinTokens } from "../../manager/certificates/ca/join-tokens.js";
import { readBackup, resetToState } from "../../manager/consensus/force-new-cluster.js";
import type { NewRoot } from "../../manager/consensus/membership/start-epoch.js";
import { imageFolder } from "../../manager/features/images/blob-files.js";
import { assert } from "../../shared/errors/assert.js";
import type { Node } from "../../shared/model/node.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import { removeClusterState } from "../data-folder/delete-cluster-state.js";
import { managerFolder } from "../data-folder/manager-folder.js";
import { issueFirstCertificate, type NodeIdentity } from "../identity/identity.js";

/** @throws DamagedBackupError, FailedPreconditionError where the backup contains no cluster. */
export async function restoreFromBackup(
  backup: AsyncIterable<Uint8Array>,
  options: {
    readonly dataDir: string;
    readonly clock: Clock;
    readonly random: Random;
    readonly logger: Logger;
  },
  steps?: RestoreSteps,
): Promise<{
  readonly identity: NodeIdentity;
  readonly newNode: Node;
  readonly newRoot?: NewRoot;
}> {
  const { clock, dataDir } = options;
  const store = await readBackup(backup, options);
  const cluster = store.committed.cluster();
  assert(cluster !== undefined, "a backup without a cluster was accepted");
  const { id: clusterId, unlockKey } = cluster;
  const isExternal = cluster.authority.keyPem === "";
  const authority = isExternal
    ? await createAuthority(clusterId, clock.wallMs())
    : cluster.authority;
  const identity = await issueFirstCertificate({ ...options, authority, clusterId, unlockKey });
  try {
    await resetToState(store, { ...options, unlockKey, dataDir: managerFolder(dataDir) });
    await steps?.complete(store.committed, imageFolder(managerFolder(dataDir)));
  } catch (error) {
    await removeClusterState(dataDir);
    throw error;
  }
  const nowMs = clock.wallMs();
  const newNode: Node = {
    id: identity.node.nodeId,
    version: 0,
    createdAtMs: nowMs,
    updatedAtMs: nowMs,
    spec: { Name: "", Labels: {}, Role: "manager", Availability: "active" },
    status: { state: "unknown", message: "", address: "" },
  };
  if (!isExternal) return { identity, newNode };
  const joinTokens = newJoinTokens(authority, options.random);
  return { identity, newNode, newRoot: { authority, joinTokens } };
}
