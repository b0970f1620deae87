/**
 * Backups of the cluster in S3. All have the same name in a bucket with versions: a lifecycle rule of
 * the bucket limits their number, and never deletes the newest one. They are encrypted with a key that
 * is only in Parameter Store.
 */
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";

import {
  GetObjectCommand,
  HeadObjectCommand,
  NotFound,
  PutObjectCommand,
  S3Client,
} from "@aws-sdk/client-s3";

import { BACKUP_TYPE } from "../../../shared/docker-api/raft-report.js";
import {
  decryptStream,
  encryptStream,
  keyOfStream,
} from "../../../shared/encryption/encrypted-stream.js";
import {
  createKey,
  decodeKeyFile,
  encodeKeyFile,
  type EncryptionKey,
} from "../../../shared/encryption/encryption-key.js";
import { FailedPreconditionError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { Random } from "../../../shared/ports/random.js";
import { BACKUP_NAME } from "../core/shared-settings.js";
import type { AwsAccess } from "./aws-access.js";
import type { Cluster } from "./cluster.js";
import type { ParameterStore } from "./parameter-store.js";

export interface BackupsOptions {
  readonly access: AwsAccess;
  readonly parameters: ParameterStore;
  /** Name of the parameter with the keys. */
  readonly keyParameter: string;
  readonly cluster: Cluster;
  readonly random: Random;
}

export class Backups {
  readonly #options: BackupsOptions;
  readonly #s3: S3Client;

  constructor(options: BackupsOptions) {
    this.#options = options;
    const { access } = options;
    // Other servers than AWS' own have no host name for each bucket.
    this.#s3 = new S3Client({ ...access, forcePathStyle: access.endpoint !== undefined });
  }

  /** Milliseconds since 1970; undefined if there is none. */
  async newestMs(bucket: string): Promise<number | undefined> {
    try {
      const request = new HeadObjectCommand({ Bucket: bucket, Key: BACKUP_NAME });
      return (await this.#s3.send(request)).LastModified?.getTime();
    } catch (error) {
      if (error instanceof NotFound) return undefined;
      throw error;
    }
  }

  async create(bucket: string): Promise<void> {
    const { cluster, random } = this.#options;
    // The key is stored first: without it, the backup would be worthless.
    const key = await this.#newestKey();
    const { content } = await cluster.client.download("GET /skep/v1/swarm/backup");
    const bytes = await buffer(Readable.from(encryptStream(content, key, random)));
    const object = { Bucket: bucket, Key: BACKUP_NAME, Body: bytes };
    await this.#s3.send(new PutObjectCommand(object));
  }

  /**
   * Makes this host the only manager of the cluster in the backup.
   * @param version of the object; default: the newest one
   */
  async restore(bucket: string, version?: string): Promise<void> {
    const { cluster, keyParameter, random } = this.#options;
    const object = { Bucket: bucket, Key: BACKUP_NAME, VersionId: version };
    const { Body: body } = await this.#s3.send(new GetObjectCommand(object));
    if (body === undefined) throw new UnavailableError(`${bucket}/${BACKUP_NAME} has no content`);
    const bytes = await body.transformToByteArray();
    const id = keyOfStream(bytes)?.id;
    const key = (await this.#keys()).find((known) => known.id === id);
    if (key === undefined)
      throw new FailedPreconditionError(
        `the key of ${bucket}/${BACKUP_NAME} is not in the parameter ${keyParameter}`,
      );
    const content = Readable.from(decryptStream(Readable.from([bytes]), key, random));
    await cluster.client.request("POST /skep/v1/swarm/restore", {
      upload: { type: BACKUP_TYPE, content },
    });
  }

  async #newestKey(): Promise<EncryptionKey> {
    const { keyParameter, parameters, random } = this.#options;
    if ((await parameters.read(keyParameter)) === undefined)
      await parameters.createUnlessExists(keyParameter, encodeKeyFile([createKey(random)]));
    const newest = (await this.#keys()).at(-1);
    if (newest !== undefined) return newest;
    throw new UnavailableError(`the parameter ${keyParameter} was deleted`);
  }

  async #keys(): Promise<readonly EncryptionKey[]> {
    const { keyParameter, parameters } = this.#options;
    const stored = await parameters.read(keyParameter);
    return stored === undefined ? [] : decodeKeyFile(keyParameter, stored.value);
  }
}
