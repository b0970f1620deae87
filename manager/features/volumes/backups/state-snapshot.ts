/** The snapshot of the cluster's state. It is encrypted with the user's password before a node gets it. */
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";

import {
  decryptStream,
  encryptStream,
  keyOfStream,
  STREAM_START_BYTES,
} from "../../../../shared/encryption/encrypted-stream.js";
import {
  keyOfPassphrase,
  newScryptParameters,
} from "../../../../shared/encryption/passphrase-key.js";
import {
  ClusterError,
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../../shared/errors/cluster-error.js";
import type { Random } from "../../../../shared/ports/random.js";
import type { Snapshot } from "../../../../shared/records/backups.js";
import { readBackup } from "../../../consensus/force-new-cluster.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Upload, Uploaded } from "./backup-storage.js";
import { CONTENT_PATHS, describeSnapshot } from "./core/snapshots.js";
import { checkingSink, downloadImages, uploadImages } from "./image-snapshots.js";
import type { JobContext } from "./job-context.js";
import type { Restic } from "./restic.js";

/** @throws FailedPreconditionError also if the state was stored, but one of its images was not */
export async function uploadState(
  context: JobContext,
  restic: Restic,
  upload: Upload,
): Promise<Uploaded> {
  const { random, state } = context;
  const scrypt = newScryptParameters(random);
  const key = await keyOfPassphrase(restic.repository.password, scrypt);
  const failure = await uploadImages(context, restic, upload.atMs);
  await restic.writeFile(CONTENT_PATHS.state, encryptStream(state(), key, random, scrypt));
  const uploaded = await restic.backUp(upload);
  if (failure === undefined) return uploaded;
  throw new FailedPreconditionError(`backup ${uploaded.id} is stored without the image ${failure}`);
}

/** @returns why the snapshot is no good backup; undefined if it is one */
export async function verifyState(
  context: JobContext,
  restic: Restic,
  snapshot: Snapshot,
): Promise<string | undefined> {
  context.onStep(`downloading ${describeSnapshot(snapshot)}`);
  const encrypted = await downloadState(restic, snapshot);
  let view: StoreView | undefined;
  try {
    const content = await decryptState(encrypted, restic.repository.password, context.random);
    if (content === undefined) return "it is encrypted with another password";
    view = (await readBackup(content, context)).committed;
    await downloadImages(restic, { view, atMs: snapshot.atMs }, checkingSink);
    return undefined;
  } catch (error) {
    // Once the state is read, only an InvalidArgumentError shows damage. Other errors come from the connection.
    const DamageError = view === undefined ? ClusterError : InvalidArgumentError;
    if (!(error instanceof DamageError)) throw error;
    return error.message;
  }
}

/** The snapshot is buffered, because a manager has the whole state in its memory anyway. */
export async function downloadState(restic: Restic, { id }: Snapshot): Promise<Buffer> {
  return await buffer(restic.dump(id, CONTENT_PATHS.state));
}

/** @returns undefined if the state is encrypted with another password @throws FailedPreconditionError */
export async function decryptState(
  encrypted: Buffer,
  password: string,
  random: Random,
): Promise<AsyncIterable<Uint8Array> | undefined> {
  const { id, scrypt } = keyOfStream(encrypted.subarray(0, STREAM_START_BYTES)) ?? {};
  if (scrypt === undefined) throw new FailedPreconditionError("it is no backup of a cluster");
  const key = await keyOfPassphrase(password, scrypt);
  return key.id === id ? decryptStream(Readable.from([encrypted]), key, random) : undefined;
}
