/** The snapshot of the cluster's state. It is encrypted with the user's password before a node gets it. */
import { Readable } from "node:stream";

import {
  decryptStream,
  encryptStream,
  keyOfStream,
  STREAM_START_BYTES,
} from "../../shared/encryption/encrypted-stream.js";
import { keyOfPassphrase, newScryptParameters } from "../../shared/encryption/passphrase-key.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import type { Snapshot } from "../../shared/records/backups.js";
import { readBackup } from "../consensus/force-new-cluster.js";
import type { Upload, Uploaded } from "./backup-storage.js";
import { CONTENT_PATHS } from "./core/snapshots.js";
import type { Restic } from "./restic.js";
import type { Work } from "./work.js";

export async function uploadState(
  { random, state }: Work,
  restic: Restic,
  upload: Upload,
): Promise<Uploaded> {
  const scrypt = newScryptParameters(random);
  const key = await keyOfPassphrase(restic.repository.password, scrypt);
  await restic.writeFile(CONTENT_PATHS.state, encryptStream(state(), key, random, scrypt));
  return await restic.backUp(upload);
}

/** @returns why the snapshot is no good backup; undefined if it is one */
export async function verifyState(
  work: Work,
  restic: Restic,
  snapshot: Snapshot,
): Promise<string | undefined> {
  await restic.restore(snapshot);
  const chunks: Uint8Array[] = [];
  for await (const chunk of restic.readFile(CONTENT_PATHS.state)) chunks.push(chunk);
  try {
    const { scrypt } = keyOfStream(Buffer.concat(chunks).subarray(0, STREAM_START_BYTES)) ?? {};
    if (scrypt === undefined) return "it is no backup of a cluster";
    const key = await keyOfPassphrase(restic.repository.password, scrypt);
    await readBackup(decryptStream(Readable.from(chunks), key, work.random), work);
    return undefined;
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return error.message;
  }
}
