/** A repository in memory, and one leader's access to it. */
import type { EventEmitter } from "node:events";

import type {
  BackupStorage,
  Download,
  StorageJob,
  Upload,
  Uploaded,
} from "../../../manager/features/volumes/backups/backup-storage.js";
import type {
  ArchiveRestore,
  Member,
  Overwrite,
  Restored,
} from "../../../manager/features/volumes/backups/core/transfers.js";
import { allHelpers } from "../../../manager/features/volumes/backups/operation-helpers.js";
import {
  putRepository,
  readRepository,
} from "../../../manager/features/volumes/backups/repository.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { newId } from "../../../shared/model/ids.js";
import type { Archive, Snapshot } from "../../../shared/records/backups.js";
import type { Term } from "../cluster/sim-manager.js";
import type { Backup, Content, Copy, Happenings } from "./facts.js";
import type { Call, NodeCalls } from "./node-calls.js";
import { archiveOf, removeCopies, startCopy } from "./sim-copies.js";

export interface SimRepository {
  /** In the order of their uploads. */
  backups: readonly Backup[];
  /** That of the backups that are taken now. */
  quality: Backup["quality"];
  /** Replicated and shared data, by the key of its backups. */
  readonly live: Map<string, Content>;
  /** The data of restored copies, by the ids of their services. */
  readonly restored: Map<string, Content>;
  /** The operations that have a helper service. */
  readonly open: Set<string>;
  /** The keys of the nodes that open the repository. */
  readonly nodeKeys: Set<string>;
  readonly events: EventEmitter<Happenings>;
}

export const FIRST_NODE_KEY = "key";

const CLOSE_MS = 200;
const STATE: Content = { root: "state", writes: [] };

export class SimStorage implements BackupStorage {
  readonly #repository: SimRepository;
  readonly #calls: NodeCalls;
  readonly #term: Term;
  #uploads = 0;

  constructor(repository: SimRepository, calls: NodeCalls, term: Term) {
    this.#repository = repository;
    this.#calls = calls;
    this.#term = term;
  }

  async setUp(job: StorageJob): Promise<void> {
    const { random, store } = this.#term;
    const { nodeKeys } = this.#repository;
    const next = readRepository(store.committed, "next")!;
    const nodeKey = await this.#run(job, "set up", () => {
      const key = nodeKeys.has(next.nodeKey) ? next.nodeKey : newId(random);
      nodeKeys.add(key);
      return key;
    });
    await store.update((tx) => {
      if (readRepository(tx.view, "next")?.nodeKey !== next.nodeKey)
        throw new FailedPreconditionError("it was cancelled");
      if (nodeKey !== next.nodeKey) putRepository(tx, random, "next", { ...next, nodeKey });
      putRepository(tx, random, "repository", { ...next, nodeKey });
    });
  }

  removeFormerKeys(job: StorageJob): Promise<number> {
    const { nodeKeys } = this.#repository;
    const present = this.#nodeKey();
    return this.#run(job, "remove the former keys", () => {
      for (const key of nodeKeys) if (key !== present) nodeKeys.delete(key);
      return 0;
    });
  }

  list(job: StorageJob): Promise<ReadonlyMap<string, readonly Snapshot[]>> {
    return this.#run(
      job,
      "list",
      () => new Map(this.#repository.backups.map(({ key }) => [key, this.#snapshotsOf(key)])),
    );
  }

  upload(job: StorageJob, upload: Upload): Promise<Uploaded> {
    const { atMs, key, lineage, source } = upload;
    const id = newId(this.#term.random).slice(0, 8);
    return this.#run(job, `upload ${id} ${JSON.stringify(upload)}`, async (call) => {
      checkTaskRuns(call, source);
      const content = this.#inCopy(source) ?? this.#repository.live.get(key) ?? read(call, upload);
      this.#uploads++;
      await call.transfer().finally(() => this.#uploads--);
      const { backups, quality } = this.#repository;
      const bytes = content.writes.length;
      const snapshot = { id, atMs, content: source.content, bytes, ...(lineage && { lineage }) };
      // The helper forgets an incomplete snapshot, unless another upload has a lock. It gets no completion mark.
      if (quality !== "incomplete" || this.#uploads > 0)
        this.#repository.backups = [
          ...backups,
          { key, snapshot, content, quality, operationId: job.operationId },
        ];
      return quality === "incomplete" ? { id, incomplete: "simulated: unreadable file" } : { id };
    });
  }

  storedBytes(job: StorageJob, { bytes, id }: Snapshot): Promise<number> {
    return this.#run(job, `measure ${id}`, () => bytes);
  }

  async download(job: StorageJob, downloads: readonly Download[]): Promise<void> {
    for (const backup of await this.#fetch(job, downloads))
      this.#repository.events.emit("downloaded", backup, job.operationId);
  }

  async overwrite(job: StorageJob, { key, snapshot, target }: Overwrite): Promise<void> {
    const { events, live } = this.#repository;
    const [backup] = await this.#fetch(job, [{ key, snapshot, into: "" }]);
    await this.#run(job, `overwrite ${key}`, async (call) => {
      checkTaskRuns(call, target);
      events.emit("overwriting", backup!, live.get(key)!, job.operationId);
      live.set(key, { root: `partial ${job.operationId}`, writes: [] });
      await call.transfer();
      checkTaskRuns(call, target);
      live.set(key, { ...backup!.content, chosenBy: job.operationId });
      events.emit("downloaded", backup!, job.operationId);
    });
  }

  async verify(
    job: StorageJob,
    downloads: readonly Download[],
  ): Promise<ReadonlyMap<string, string>> {
    const backups = await this.#fetch(job, downloads);
    for (const backup of backups) this.#repository.events.emit("verified", backup, job.operationId);
    const failed = backups.filter(({ quality }) => quality !== "good");
    return new Map(failed.map(({ key }) => [key, "simulated: the check has failed"]));
  }

  async restoreDump(job: StorageJob, download: Download): Promise<Restored> {
    const [backup] = await this.#fetch(job, [download]);
    const restored = await startCopy(this.#term, job, download.key, "keep");
    this.#repository.restored.set(restored.serviceId, backup!.content);
    return restored;
  }

  async restoreArchive(job: StorageJob, { key, purpose }: ArchiveRestore): Promise<Restored> {
    await this.#run(job, `restore the archive of ${key}`, (call) => call.transfer());
    const restored = await startCopy(this.#term, job, key, purpose);
    this.#repository.restored.set(restored.serviceId, this.#repository.live.get(key)!);
    return restored;
  }

  readArchive({ nodeId, signal }: StorageJob, member: Member): Promise<Archive> {
    return this.#calls.run(nodeId, `read the archive of ${member.key}`, signal, () =>
      archiveOf(member),
    );
  }

  flushArchive(job: StorageJob, { key }: Member): Promise<void> {
    return this.#run(job, `flush the archive of ${key}`, () => undefined);
  }

  /** The policies of the simulation have the rule `last` only. */
  expired(job: StorageJob, key: string, [rule]: readonly string[]): Promise<readonly string[]> {
    const count = rule === undefined ? Infinity : Number(rule.split("=")[1]);
    return this.#run(job, `apply the retention of ${key}`, () => {
      const all = this.#snapshotsOf(key);
      const rank = (one: Snapshot): number =>
        all.filter(({ lineage }) => lineage === one.lineage).indexOf(one);
      return all.filter((one) => rank(one) >= count).map(({ id }) => id);
    });
  }

  async forget(job: StorageJob, ids: readonly string[]): Promise<void> {
    if (ids.length === 0) return;
    await this.#run(job, `forget ${ids.join(" ")}`, () => {
      if (this.#uploads > 0) throw new FailedPreconditionError("the repository is locked");
      const { backups, events } = this.#repository;
      const removed = backups.filter(({ snapshot }) => ids.includes(snapshot.id));
      this.#repository.backups = backups.filter((backup) => !removed.includes(backup));
      for (const backup of removed) events.emit("forgotten", backup);
    });
  }

  async close(operationId: string, signal: AbortSignal): Promise<void> {
    await removeCopies(this.#term, operationId, signal);
    if (!this.#repository.open.has(operationId)) return;
    await this.#term.clock.sleep(CLOSE_MS, signal);
    this.#repository.open.delete(operationId);
  }

  unclosed(): readonly string[] {
    const ofCopies = allHelpers(this.#term.store.committed).map(({ operationId }) => operationId);
    return [...new Set([...this.#repository.open, ...ofCopies])];
  }

  #inCopy(source: Upload["source"]): Content | undefined {
    const taskId = "taskId" in source ? source.taskId : undefined;
    const task = taskId && this.#term.store.committed.task(taskId);
    return task && this.#repository.restored.get(task.serviceId);
  }

  #fetch(job: StorageJob, downloads: readonly Download[]): Promise<readonly Backup[]> {
    const what = downloads.map(({ into, snapshot }) => `${snapshot.id} into ${into}`);
    return this.#run(job, `download ${what.join(", ")}`, async (call) => {
      const fetched: Backup[] = [];
      for (const { into, snapshot } of downloads) {
        await call.transfer();
        const backup = this.#repository.backups.find((one) => one.snapshot.id === snapshot.id);
        if (backup === undefined) throw new FailedPreconditionError(`no snapshot ${snapshot.id}`);
        if (into !== "")
          call.host.overwrite(mounted(call, into), {
            ...backup.content,
            chosenBy: job.operationId,
          });
        fetched.push(backup);
      }
      return fetched;
    });
  }

  /** Newest first. */
  #snapshotsOf(key: string): readonly Snapshot[] {
    const own = this.#repository.backups.filter((backup) => backup.key === key).reverse();
    return own
      .map(({ quality, snapshot }) =>
        quality === "incomplete" ? { ...snapshot, isIncomplete: true } : snapshot,
      )
      .sort((a, b) => b.atMs - a.atMs);
  }

  async #run<T>(job: StorageJob, what: string, work: (call: Call) => Promise<T> | T): Promise<T> {
    job.signal.throwIfAborted();
    this.#repository.open.add(job.operationId);
    const nodeKey = this.#nodeKey();
    await this.#calls.waitForNode(job.nodeId, job.signal);
    const result = await this.#calls.run(job.nodeId, what, job.signal, work);
    if (nodeKey !== undefined) this.#repository.events.emit("keyUsed", nodeKey, what);
    return result;
  }

  /** A helper gets the key that the cluster has when a step begins. */
  #nodeKey(): string | undefined {
    return readRepository(this.#term.store.committed, "repository")?.nodeKey;
  }
}

function checkTaskRuns({ host }: Call, source: Upload["source"]): void {
  if ("taskId" in source && !host.running().some(({ taskId }) => taskId === source.taskId))
    throw new FailedPreconditionError("the task has ended");
}

function read(call: Call, { key, source }: Upload): Content {
  if (source.content === "state") return STATE;
  if (source.content === "files") return mounted(call, source.name).content;
  const copy = mounted(call, key);
  if (call.host.running(copy).length === 0)
    throw new FailedPreconditionError("no task can run the dump");
  return copy.content;
}

function mounted({ host }: Call, name: string): Copy {
  const copy = host.find(name);
  if (copy === undefined) throw new FailedPreconditionError(`${host.name} has no volume ${name}`);
  return copy;
}
