/**
 * The repository with its credentials, which the cluster keeps in a secret.
 *
 * Nodes open the repository with a second key, and never learn the user's password. The cluster's state
 * is encrypted with that password before restic gets it, so a worker cannot read the cluster's keys.
 */
import type { RepositorySettings } from "../../../../shared/model/backup.js";
import { newId, type SecretId } from "../../../../shared/model/ids.js";
import { BACKUP_SECRETS } from "../../../../shared/model/reserved-secrets.js";
import type { Random } from "../../../../shared/ports/random.js";
import type { StoreView } from "../../../store/core/view.js";
import { privateText } from "../../../store/records/private-text.js";
import type { Transaction } from "../../../store/store-access.js";

/** `next` replaces `repository` once it has been shown to work. */
export type RepositoryKind = "repository" | "next";

export interface Repository {
  readonly settings: RepositorySettings;
  readonly password: string;
  /** The password of the nodes' key. */
  readonly nodeKey: string;
  /** `NAME=VALUE`, for restic's backends. */
  readonly env: readonly string[];
  readonly sshKey: string;
  readonly knownHosts: string;
  /** PEM of the authorities of the repository's server. */
  readonly caCerts: string;
}

export function newNodeKey(random: Random): string {
  return newId(random) + newId(random);
}

export function readRepository(view: StoreView, kind: RepositoryKind): Repository | undefined {
  const secret = view.secretByName(BACKUP_SECRETS + kind);
  return secret && (JSON.parse(privateText(secret)) as Repository);
}

export function putRepository(
  tx: Transaction,
  random: Random,
  kind: RepositoryKind,
  repository: Repository,
): void {
  removeRepository(tx, kind);
  const data = Buffer.from(JSON.stringify(repository)).toString("base64");
  const times = { version: 0, createdAtMs: tx.atMs, updatedAtMs: tx.atMs };
  const spec = { Name: BACKUP_SECRETS + kind };
  tx.apply({
    kind: "create-secret",
    secret: { id: newId<SecretId>(random), ...times, spec, data },
  });
}

export function removeRepository(tx: Transaction, kind: RepositoryKind): void {
  const secret = tx.view.secretByName(BACKUP_SECRETS + kind);
  if (secret !== undefined) tx.apply({ kind: "remove-secret", secretId: secret.id });
}
