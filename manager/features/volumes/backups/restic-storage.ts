/** Implements the storage of backups with restic, which runs in helper services on the nodes. */
import { childController, onAbort } from "../../../../shared/async/signals.js";
import type { Mount } from "../../../../shared/docker-api/mount.js";
import { assert } from "../../../../shared/errors/assert.js";
import { ClusterError, FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { CLUSTER_BACKUP } from "../../../../shared/model/backup.js";
import { canonicalText } from "../../../../shared/model/stable-hash.js";
import type { Archive, Snapshot } from "../../../../shared/records/backups.js";
import { flushArchive, readArchive, restoreArchive } from "./archive.js";
import type { BackupStorage, Download, StorageJob, Upload, Uploaded } from "./backup-storage.js";
import { NoRoomError, stoppedForRoom } from "./core/no-room-error.js";
import { planServiceCopies } from "./core/policy-commands.js";
import { restoredCopyName } from "./core/restored-copy.js";
import { shareProblem } from "./core/share-mount.js";
import { CONTENT_PATHS, describeSnapshot, type Snapshots } from "./core/snapshots.js";
import type { ArchiveRestore, Member, Overwrite, Restored } from "./core/transfers.js";
import { UnchangedError } from "./core/unchanged-error.js";
import { loadDump, uploadDump } from "./dump.js";
import { imagesOnlyOf } from "./image-snapshots.js";
import type { JobContext, StorageOptions } from "./job-context.js";
import { removeHelpers } from "./operation-helpers.js";
import { putRepository, readRepository } from "./repository.js";
import { createIfMissing, provideNodeKey, removeFormerNodeKeys } from "./repository-keys.js";
import type { Restic } from "./restic.js";
import { ResticHelpers, type ResticNeeds } from "./restic-helpers.js";
import { type CopyOptions, runInServiceCopy } from "./service-copies.js";
import { uploadState, verifyState } from "./state-snapshot.js";

const RESTORE_FOLDER = "/restore";

export class ResticStorage implements BackupStorage {
  readonly #options: StorageOptions;
  readonly #helpers: ResticHelpers;

  constructor(options: StorageOptions) {
    this.#options = options;
    this.#helpers = new ResticHelpers(options);
  }

  setUp(job: StorageJob): Promise<void> {
    return this.#withRestic(job, { kind: "next" }, async (restic, { random, store }) => {
      await createIfMissing(restic);
      const repository = { ...restic.repository, nodeKey: await provideNodeKey(restic, random) };
      await store.update((tx) => {
        if (canonicalText(readRepository(tx.view, "next")) !== canonicalText(restic.repository))
          throw new FailedPreconditionError("it was cancelled");
        // The next leader repeats this step, and must not add another key.
        putRepository(tx, random, "next", repository);
        putRepository(tx, random, "repository", repository);
      });
    });
  }

  removeFormerKeys(job: StorageJob): Promise<number> {
    return this.#withRestic(job, {}, removeFormerNodeKeys);
  }

  list(job: StorageJob): Promise<Snapshots> {
    return this.#withRestic(job, {}, (restic) => restic.snapshots());
  }

  upload(job: StorageJob, upload: Upload): Promise<Uploaded> {
    const { key, source } = upload;
    const volumes =
      source.content === "files"
        ? [{ ...source, path: CONTENT_PATHS.files, access: "read" } as const]
        : [];
    return this.#withRestic(job, { key, volumes }, async (restic, context) => {
      await restic.open();
      if (source.content === "state") return await uploadState(context, restic, upload);
      if (source.content === "dump")
        return await uploadDump(context, restic, upload, source.taskId);
      if ("share" in source) {
        await checkShare(restic, CONTENT_PATHS.files, source.share);
        if (upload.mayBeEmpty !== true && !(await restic.hasFiles(CONTENT_PATHS.files)))
          throw new FailedPreconditionError(
            `the share has no files, and its last backup has: restore it, or accept that with \`skep backup run ${key}\``,
          );
      }
      return await restic.backUp(upload);
    });
  }

  storedBytes(job: StorageJob, snapshot: Snapshot): Promise<number> {
    return this.#withRestic(job, {}, (restic) => restic.storedBytes(snapshot));
  }

  download(job: StorageJob, downloads: readonly Download[]): Promise<void> {
    return this.#restore(job, downloads, "restore", rethrow);
  }

  async overwrite(job: StorageJob, overwrite: Overwrite, cancelled: AbortSignal): Promise<void> {
    const { key, snapshot, target } = overwrite;
    const path = RESTORE_FOLDER + CONTENT_PATHS.files;
    const volumes =
      target.content === "files" ? [{ ...target, path, access: "write" } as const] : [];
    const progress = { hasBegun: false };
    using reading = childController(job.signal);
    onAbort(cancelled, () => {
      if (!progress.hasBegun) reading.abort(cancelled.reason);
    });
    const cancellable = { ...job, signal: reading.signal };
    await this.#withRestic(cancellable, { key, volumes }, async (restic, context) => {
      await restic.open();
      if (target.content === "dump") {
        // The dump is read twice, so that a damaged backup loads nothing.
        await restic.checkDump(snapshot);
        cancelled.throwIfAborted();
        progress.hasBegun = true;
        await loadDump(context, restic, overwrite, { taskId: target.taskId, cancelled });
        return;
      }
      await checkShare(restic, path, target.share);
      progress.hasBegun = true;
      await restic.restore(snapshot, RESTORE_FOLDER, ["--sparse", "--delete"]);
      await restic.sync([path]);
    }).catch((error: unknown) => {
      const isUnchanged = error instanceof ClusterError && !progress.hasBegun;
      throw isUnchanged && !job.signal.aborted ? new UnchangedError(error) : error;
    });
  }

  async verify(
    job: StorageJob,
    downloads: readonly Download[],
  ): Promise<ReadonlyMap<string, string>> {
    const failures = new Map<string, string>();
    const startedMs = this.#options.clock.nowMs();
    const state = downloads.find(({ key }) => key === CLUSTER_BACKUP);
    if (state === undefined)
      await this.#restore(job, downloads, "verify", (key, { message }) => {
        if (!failures.has(key)) failures.set(key, message);
      });
    else
      await this.#withRestic(job, {}, async (restic, context) => {
        await restic.open();
        const failure = await verifyState(context, restic, state.snapshot);
        if (failure !== undefined) failures.set(state.key, failure);
      });
    if (failures.size > 0) await this.#checkNotStopped(job, startedMs);
    return failures;
  }

  async restoreDump(job: StorageJob, download: Download): Promise<Restored> {
    await this.close(job.operationId, job.signal);
    return await this.#withRestic(job, {}, async (restic, context) => {
      await restic.open();
      const [plan] = planServiceCopies(context.store.committed, job.nodeId, [download], "beside");
      assert(plan !== undefined, "a dump has a load command, or is refused");
      const serviceId = await runInServiceCopy(context, plan, {
        name: restoredCopyName(plan.service),
        dumpOf: () => restic.readDump(download.snapshot),
        onFailure: rethrow,
      });
      return { serviceId, note: "" };
    });
  }

  /** A former leader may have left a copy with the same name. */
  async restoreArchive(job: StorageJob, restore: ArchiveRestore): Promise<Restored> {
    await this.close(job.operationId, job.signal);
    return await this.#inContext(job, (context) => restoreArchive(context, restore));
  }

  readArchive(job: StorageJob, primary: Member): Promise<Archive | undefined> {
    return readArchive({ ...this.#options, ...job }, primary);
  }

  flushArchive(job: StorageJob, primary: Member): Promise<void> {
    return flushArchive({ ...this.#options, ...job }, primary);
  }

  async expired(job: StorageJob, key: string, keep: readonly string[]): Promise<readonly string[]> {
    if (keep.length === 0) return [];
    return await this.#withRestic(job, {}, (restic) => restic.expired(key, keep));
  }

  async forget(job: StorageJob, ids: readonly string[]): Promise<void> {
    if (ids.length === 0) return;
    await this.#withRestic(job, {}, async (restic) => {
      job.onStep("removing old backups");
      await restic.forget([...ids, ...(await imagesOnlyOf(restic, ids))]);
    });
  }

  close(operationId: string, signal: AbortSignal): Promise<void> {
    return this.#helpers.close(operationId, signal);
  }

  unclosed(): readonly string[] {
    return this.#helpers.unclosed();
  }

  /** Each volume is mounted where restic creates `/volume`, so the volume's root gets that directory's attributes. */
  async #restore(
    job: StorageJob,
    downloads: readonly Download[],
    purpose: "restore" | "verify",
    onFailure: CopyOptions["onFailure"],
  ): Promise<void> {
    const state = downloads.find(({ snapshot }) => snapshot.content === "state");
    if (state !== undefined)
      throw new FailedPreconditionError(`${describeSnapshot(state.snapshot)} is not of a volume`);
    const folderOf = (key: string): string =>
      `${RESTORE_FOLDER}/${downloads.findIndex((download) => download.key === key)}`;
    const volumes = downloads
      .filter(({ into }) => into !== "")
      .map(
        ({ into: name, key }) =>
          ({ name, path: folderOf(key) + CONTENT_PATHS.files, access: "write" }) as const,
      );
    await this.#withRestic(job, { volumes }, async (restic, context) => {
      await restic.open();
      for (const { key, snapshot } of downloads)
        if (snapshot.content === "files") await restic.restore(snapshot, folderOf(key));
      async function* dumpOf(key: string): AsyncIterable<Uint8Array> {
        for (const download of downloads)
          if (download.key === key) yield* restic.readDump(download.snapshot);
      }
      for (const plan of planServiceCopies(
        context.store.committed,
        job.nodeId,
        downloads,
        purpose,
      )) {
        const copyId = await runInServiceCopy(context, plan, { dumpOf, onFailure });
        await removeHelpers(context, [copyId]);
      }
      if (purpose === "restore") await restic.sync(volumes.map(({ path }) => path));
    });
    await this.close(job.operationId, job.signal);
  }

  #withRestic<T>(
    job: StorageJob,
    needs: ResticNeeds,
    call: (restic: Restic, context: JobContext) => Promise<T>,
  ): Promise<T> {
    return this.#inContext(job, async (context) =>
      call(await this.#helpers.provide(context, needs), context),
    );
  }

  async #inContext<T>(job: StorageJob, call: (context: JobContext) => Promise<T>): Promise<T> {
    using ending = childController(job.signal);
    const context = { ...this.#options, ...job, signal: ending.signal };
    const startedMs = context.clock.nowMs();
    try {
      return await call(context);
    } catch (error) {
      const hasCause = error instanceof NoRoomError || error instanceof UnchangedError;
      if (error instanceof ClusterError && !hasCause && !job.signal.aborted)
        await this.#checkNotStopped(job, startedMs);
      throw error;
    } finally {
      // If one end of a pipe fails, the connection to the other is still open.
      ending.abort(new FailedPreconditionError("the operation has ended"));
    }
  }

  /**
   * A node that runs short of room kills the container, and the command then fails without a cause. This asks the
   * node whether it has done so.
   * @throws NoRoomError
   */
  async #checkNotStopped({ nodeId, signal }: StorageJob, sinceMs: number): Promise<void> {
    const { clock, rooms } = this.#options;
    const { LastStop: stop } = (await rooms.read({ nodeId }, signal)) ?? {};
    const elapsedMs = clock.nowMs() - sinceMs;
    if (stop !== undefined && stop.AgeMs <= elapsedMs) throw stoppedForRoom("it", stop.Reason);
  }
}

async function checkShare(restic: Restic, path: string, share: Mount): Promise<void> {
  const problem = shareProblem(await restic.mounts(), path, share);
  if (problem !== undefined) throw new FailedPreconditionError(problem);
}

function rethrow(_key: string, error: Error): never {
  throw error;
}
