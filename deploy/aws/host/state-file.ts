/**
 * The cluster's state as one encrypted object in S3. Earlier releases made only such backups. They all have the
 * same name in a bucket with versions, whose lifecycle rule limits their number.
 */
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";

import { GetObjectCommand, PutObjectCommand, type S3Client } from "@aws-sdk/client-s3";

import { BACKUP_TYPE } from "../../../shared/docker-api/raft-report.js";
import type { RestoredSwarm } from "../../../shared/docker-api/swarm-restore.js";
import {
  decryptStream,
  encryptStream,
  keyOfStream,
} from "../../../shared/encryption/encrypted-stream.js";
import { FailedPreconditionError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { Random } from "../../../shared/ports/random.js";
import { BACKUP_NAME } from "../core/shared-settings.js";
import type { BackupKeys } from "./backup-keys.js";
import type { Cluster } from "./cluster.js";

export interface StateFileOptions {
  readonly s3: S3Client;
  readonly keys: BackupKeys;
  readonly cluster: Cluster;
  readonly random: Random;
}

export async function writeStateFile(
  { cluster, keys, random, s3 }: StateFileOptions,
  bucket: string,
): Promise<void> {
  await keys.createUnlessExists(random);
  const [first, ...later] = await keys.all();
  const { content } = await cluster.client.download("GET /skep/v1/swarm/backup");
  const bytes = await buffer(Readable.from(encryptStream(content, later.at(-1) ?? first, random)));
  await s3.send(new PutObjectCommand({ Bucket: bucket, Key: BACKUP_NAME, Body: bytes }));
}

/** @param version is the S3 version of the object. The default is the newest one. */
export async function restoreStateFile(
  { cluster, keys, random, s3 }: StateFileOptions,
  bucket: string,
  version?: string,
): Promise<RestoredSwarm> {
  const object = { Bucket: bucket, Key: BACKUP_NAME, VersionId: version };
  const { Body: body } = await s3.send(new GetObjectCommand(object));
  if (body === undefined) throw new UnavailableError(`${bucket}/${BACKUP_NAME} has no content`);
  const bytes = await body.transformToByteArray();
  const id = keyOfStream(bytes)?.id;
  const key = (await keys.all()).find((known) => known.id === id);
  if (key === undefined)
    throw new FailedPreconditionError(
      `the key of ${bucket}/${BACKUP_NAME} is not in the parameter ${keys.name}`,
    );
  const content = Readable.from(decryptStream(Readable.from([bytes]), key, random));
  return await cluster.client.request("POST /skep/v1/swarm/restore", {
    upload: { type: BACKUP_TYPE, content },
  });
}
