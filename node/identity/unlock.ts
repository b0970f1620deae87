/**
 * Opens the files of a manager that autolock has locked: the node's private key, and the keys of log
 * and snapshots. One unlock key opens both, also after a crash while it was being replaced.
 */
import { join } from "node:path";

import { SpareKeys } from "../../manager/certificates/autolock/spare-keys.js";
import { KEY_FILE } from "../../manager/raft/encryption/key-store.js";
import { readFileIfExists } from "../../shared/durable-file.js";
import { isLockedWith } from "../../shared/encryption/locked-key-file.js";
import { parseUnlockKey } from "../../shared/encryption/unlock-key.js";
import { UnauthenticatedError } from "../../shared/errors/cluster-error.js";
import { systemRandom } from "../../shared/ports/system-random.js";
import { managerFolder } from "../data-folder/manager-folder.js";
import { loadIdentity, type NodeIdentity } from "./identity.js";

/**
 * The identity of this host, locked if any of its files is; undefined where it is in no cluster.
 * @throws FailedPreconditionError the files are damaged.
 */
export async function openIdentity(dataDir: string): Promise<NodeIdentity | undefined> {
  const identity = await loadIdentity(dataDir);
  if (identity === undefined) return undefined;
  if (!identity.isLocked && (await logKeysOpenWith(dataDir, undefined))) return identity;
  return (await openWith(dataDir, undefined)) ?? identity.withoutKey();
}

/**
 * @throws InvalidArgumentError the text is no unlock key; UnauthenticatedError it is another one. The
 *   messages are Docker's.
 */
export async function unlockIdentity(dataDir: string, unlockKey: string): Promise<NodeIdentity> {
  parseUnlockKey(unlockKey);
  const identity = await openWith(dataDir, unlockKey);
  if (identity !== undefined) return identity;
  throw new UnauthenticatedError("swarm could not be unlocked: invalid key provided");
}

/** Tries the given key, and those that followed it but were never shown. */
async function openWith(
  dataDir: string,
  given: string | undefined,
): Promise<NodeIdentity | undefined> {
  const unseen = await new SpareKeys(managerFolder(dataDir), systemRandom()).after(given);
  for (const unlockKey of given === undefined ? unseen : [given, ...unseen]) {
    const identity = await loadIdentity(dataDir, unlockKey);
    const isOpen =
      (await logKeysOpenWith(dataDir, undefined)) || (await logKeysOpenWith(dataDir, unlockKey));
    if (identity === undefined || identity.isLocked || !isOpen) continue;
    // A former unlock key may open the private key, too, if a rotation was interrupted.
    await identity.lock([unlockKey]);
    return identity;
  }
  return undefined;
}

async function logKeysOpenWith(dataDir: string, unlockKey: string | undefined): Promise<boolean> {
  const text = await readFileIfExists(join(managerFolder(dataDir), KEY_FILE));
  return text === undefined || isLockedWith(text, unlockKey);
}
