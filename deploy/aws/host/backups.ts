/**
 * Gives the cluster a repository in the stack's bucket, and restores it from there. While that repository gets no
 * backups, as with the roles of an earlier template, the bucket gets the state as a file.
 */
import { HeadObjectCommand, S3Client, S3ServiceException } from "@aws-sdk/client-s3";

import { HOUR_MS } from "../../../shared/core/time.js";
import type { RepositoryRequest, ShownSnapshot } from "../../../shared/docker-api/backups.js";
import type { RestoredSwarm } from "../../../shared/docker-api/swarm-restore.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { CLUSTER_BACKUP } from "../../../shared/model/backup.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { BACKUP_NAME, REPOSITORY_FOLDER } from "../core/shared-settings.js";
import type { AwsAccess } from "./aws-access.js";
import { resticHasCredentials, type Settings } from "./settings.js";
import { restoreStateFile, type StateFileOptions, writeStateFile } from "./state-file.js";

const FILE_AGE_MS = 24 * HOUR_MS;
/**
 * How long to wait after a failed attempt to set up the repository, because each failure causes a
 * notification.
 */
const SET_UP_PAUSE_MS = HOUR_MS;

export interface BackupsOptions extends Omit<StateFileOptions, "s3"> {
  readonly access: AwsAccess;
  readonly settings: Settings;
  readonly clock: Clock;
}

export interface RestoreChoice {
  /** The bucket to look in. By default, the buckets of the settings are searched. */
  readonly bucket?: string;
  /** The id of a backup in the repository. */
  readonly id?: string;
  /** The S3 version of the state file. */
  readonly versionId?: string;
  readonly skipImages?: boolean;
}

interface RepositoryBackup extends ShownSnapshot {
  readonly bucket: string;
}

export class Backups {
  readonly #options: BackupsOptions & StateFileOptions;

  constructor(options: BackupsOptions) {
    const { access } = options;
    // Other servers than AWS' own have no host name for each bucket.
    const s3 = new S3Client({ ...access, forcePathStyle: access.endpoint !== undefined });
    this.#options = { ...options, s3 };
  }

  /**
   * Sets up a repository in the bucket, unless the cluster already has one.
   * @returns whether it has set one up
   */
  async setUpIfDue(bucket: string): Promise<boolean> {
    const { clock, cluster, keys, random, settings } = this.#options;
    const { repository, state } = await cluster.stateBackups();
    if (repository !== undefined || state?.Running || !resticHasCredentials(settings)) return false;
    const [last] = state?.History ?? [];
    const hasFailed = last?.Operation === "set-up" && last.Result === "failed";
    if (hasFailed && clock.wallMs() - Date.parse(last.EndedAt) < SET_UP_PAUSE_MS) return false;
    await keys.createUnlessExists(random);
    const body = await this.#requestFor(bucket);
    await cluster.follow(await cluster.client.request("POST /skep/v1/backup-repository", { body }));
    await this.create(bucket);
    return true;
  }

  /**
   * Writes the state file to the bucket, unless there is a recent backup.
   * @returns whether it has written the file
   */
  async writeFileIfDue(bucket: string): Promise<boolean> {
    const { clock, cluster } = this.#options;
    const isRecent = (atMs = 0): boolean => clock.wallMs() - atMs < FILE_AGE_MS;
    const { repository, state } = await cluster.stateBackups();
    const isOwn = this.#bucketOf(repository) !== undefined;
    if (isOwn && isRecent(Date.parse(state?.LastGoodAt ?? ""))) return false;
    if (isRecent(await this.#changedMs(bucket, BACKUP_NAME))) return false;
    await writeStateFile(this.#options, bucket);
    return true;
  }

  /** Backs the state up now. @returns the bucket that has the backup */
  async create(bucket: string): Promise<string> {
    const { cluster } = this.#options;
    const { repository } = await cluster.stateBackups();
    const used = this.#bucketOf(repository);
    if (used === undefined) await writeStateFile(this.#options, bucket);
    else {
      const run = cluster.client.request("POST /skep/v1/backups/:id/run", { id: CLUSTER_BACKUP });
      await cluster.follow(await run);
    }
    return used ?? bucket;
  }

  /** The backups of the state in the repositories, newest first. */
  async list(only?: string): Promise<readonly RepositoryBackup[]> {
    const all: RepositoryBackup[] = [];
    for (const bucket of only === undefined ? this.#buckets : [only]) {
      if ((await this.#changedMs(bucket, `${REPOSITORY_FOLDER}/config`)) === undefined) continue;
      const { client } = this.#options.cluster;
      const body = await this.#requestFor(bucket);
      const found = await client.request("POST /skep/v1/swarm/restore/list", { body });
      all.push(...found.map((backup) => ({ ...backup, bucket })));
    }
    return all.sort((a, b) => Date.parse(b.Time) - Date.parse(a.Time));
  }

  /**
   * Makes this host the only manager of the cluster in the chosen backup, or else in the newest
   * one.
   * @param bucket is the bucket that has the state file.
   */
  async restore(bucket: string, choice: RestoreChoice): Promise<RestoredSwarm> {
    const { id, skipImages = false, versionId } = choice;
    if (versionId !== undefined) return await restoreStateFile(this.#options, bucket, versionId);
    const backup = (await this.list(choice.bucket)).find(({ ID }) => ID.startsWith(id ?? ""));
    if (id !== undefined && backup === undefined)
      throw new FailedPreconditionError(`there is no backup with the id ${id}: --list shows all`);
    const fileMs = id === undefined ? await this.#changedMs(bucket, BACKUP_NAME) : undefined;
    if (backup === undefined || (fileMs ?? 0) > Date.parse(backup.Time))
      return await restoreStateFile(this.#options, bucket);
    const request = await this.#requestFor(backup.bucket);
    return await this.#options.cluster.client.request("POST /skep/v1/swarm/restore/repository", {
      body: { ...request, Snapshot: id ?? backup.ID, SkipImages: skipImages },
    });
  }

  /** A cluster that has started from another stack's bucket goes on with it, because its volumes' backups are there. */
  get #buckets(): readonly string[] {
    const { backupBucket, restoreBucket } = this.#options.settings;
    return [...new Set([backupBucket, restoreBucket])].filter((bucket) => bucket !== undefined);
  }

  #bucketOf(repository: string | undefined): string | undefined {
    return this.#buckets.find((bucket) => this.#addressOf(bucket) === repository);
  }

  #addressOf(bucket: string): string {
    const { region } = this.#options.access;
    const domain = region.startsWith("cn-") ? "amazonaws.com.cn" : "amazonaws.com";
    const { endpoint = `https://s3.${region}.${domain}` } = this.#options.access;
    return `s3:${endpoint.replace(/\/$/, "")}/${bucket}/${REPOSITORY_FOLDER}`;
  }

  /** restic runs on the host's network, so it gets the credentials of that host's own role. */
  async #requestFor(bucket: string): Promise<RepositoryRequest> {
    const { access, keys, settings } = this.#options;
    if (!resticHasCredentials(settings))
      throw new FailedPreconditionError(
        "restic cannot use metadata-endpoint: give it credentials in backup-variables",
      );
    return {
      Repository: this.#addressOf(bucket),
      Password: await keys.password(),
      Env: [`AWS_DEFAULT_REGION=${access.region}`, ...(settings.backupVariables ?? [])],
    };
  }

  /**
   * Returns when an object last changed, or undefined if there is no such object. S3 reports a
   * missing object with status 403 to a role that may not list the bucket.
   */
  async #changedMs(bucket: string, key: string): Promise<number | undefined> {
    try {
      const head = new HeadObjectCommand({ Bucket: bucket, Key: key });
      const { LastModified } = await this.#options.s3.send(head);
      return LastModified?.getTime();
    } catch (error) {
      const status = error instanceof S3ServiceException && error.$metadata.httpStatusCode;
      if (status === 403 || status === 404) return undefined;
      throw error;
    }
  }
}
