/**
 * The secrets and configs of running tasks, as files that no disk keeps: a folder for each task in a
 * tmpfs, which survives restarts of the daemon and is empty after a reboot.
 */
import { existsSync, statSync } from "node:fs";
import { chmod, chown, mkdir, readdir, rm, statfs, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { ClusterError } from "../../shared/errors/cluster-error.js";
import { TaskRefusedError } from "../../shared/errors/engine-errors.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { EngineIdentity } from "./engine.js";
import type { TaskFile } from "./task-files.js";

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

export interface MemoryFile extends Pick<TaskFile, "label" | "uid" | "gid" | "mode" | "data"> {
  /** Relative to the task's folder. */
  readonly path: string;
}

const ROOTS = {
  /**
   * The systemd units mount this directory, because logind removes a user's files from `/dev/shm`
   * at a logout.
   */
  own: "/run/skep_tasks",
  /**
   * This directory serves a daemon without these units, and the tasks that releases up to 0.4.0
   * have started.
   */
  shared: "/dev/shm",
};
/** `TMPFS_MAGIC` and `RAMFS_MAGIC` of linux/magic.h. */
const MEMORY_FILE_SYSTEMS: readonly number[] = [0x01021994, 0x858458f6];
const READABLE_BY_ALL = 0o004;

interface MemoryFilesOptions {
  /** A host that changes its engine removes the tasks of the former one only. */
  readonly engine: "docker" | "process";
  readonly roots?: typeof ROOTS;
  readonly logger?: Logger | undefined;
}

export class MemoryFiles {
  /** New folders are created in the first of these. */
  readonly #roots: readonly [string, ...string[]];
  readonly #prefix: string;
  readonly #logger: Logger | undefined;

  constructor(
    { clusterId, nodeId }: Omit<EngineIdentity, "hostname">,
    { engine, roots = ROOTS, logger }: MemoryFilesOptions,
  ) {
    const own = statSync(roots.own, { throwIfNoEntry: false });
    const isUsable = own !== undefined && own.uid === process.geteuid?.();
    this.#roots = isUsable ? [roots.own, roots.shared] : [roots.shared];
    this.#prefix = `skep.${engine}.${clusterId}.${nodeId}.`;
    this.#logger = logger;
  }

  /**
   * Replaces the task's files.
   * @param owner the only user, besides this one, who may open the folder
   * @returns the path of the folder
   * @throws TaskRefusedError
   */
  write(taskId: TaskId, files: readonly MemoryFile[], owner?: Owner): Promise<string> {
    return this.#writeTo(this.#folderOf(taskId), taskId, files, owner);
  }

  async #writeTo(
    folder: string,
    taskId: TaskId,
    files: readonly MemoryFile[],
    owner?: Owner,
  ): Promise<string> {
    await this.remove(taskId);
    try {
      await requireMemory(dirname(folder));
      // Fails if another user of this host has created it.
      await mkdir(folder, { mode: 0o700 });
      for (const file of files) await writeOwned(join(folder, file.path), file);
      if (owner !== undefined && isRoot()) await chown(folder, owner.uid, owner.gid);
      return folder;
    } catch (cause) {
      await this.remove(taskId);
      if (cause instanceof ClusterError) throw cause;
      const { message } = cause as Error;
      throw new TaskRefusedError(`cannot store its secrets and configs in memory: ${message}`, {
        cause,
      });
    }
  }

  /**
   * Replaces the task's files by empty ones. Never fails.
   * @param paths absolute; those of other folders are left out
   */
  async empty(taskId: TaskId, paths: readonly string[]): Promise<void> {
    // After a reboot, only the paths say where the folder was.
    const folder = this.#roots
      .map((root) => `${this.#folderIn(root, taskId)}/`)
      .find((candidate) => paths.some((path) => path.startsWith(candidate)));
    if (folder === undefined) return this.remove(taskId);
    const empty = { label: "", uid: 0, gid: 0, mode: 0o444, data: new Uint8Array() };
    const files = paths
      .filter((path) => path.startsWith(folder))
      .map((path) => ({ ...empty, path: path.slice(folder.length) }));
    // A failed write has removed the files, which is what matters.
    await this.#writeTo(folder, taskId, files).catch(() => undefined);
  }

  /** This never fails: what remains is tried again, because `tasks` returns it. */
  async remove(taskId: TaskId): Promise<void> {
    if (!existsSync(this.#folderOf(taskId))) return; // most tasks have none; no disk can block this
    try {
      await rm(this.#folderOf(taskId), { recursive: true, force: true });
    } catch (error) {
      this.#logger?.warn({ taskId, error }, "cannot delete the secrets and configs of a task");
    }
  }

  /** The paths of the task's files. */
  async paths(taskId: TaskId): Promise<readonly string[]> {
    const folder = this.#folderOf(taskId);
    const names = existsSync(folder) ? await readdir(folder).catch((): string[] => []) : [];
    return names.map((name) => join(folder, name));
  }

  /** The tasks of this node that have files. */
  async tasks(): Promise<readonly TaskId[]> {
    const names = await Promise.all(
      this.#roots.map((root) => readdir(root).catch((): string[] => [])),
    );
    return names
      .flat()
      .filter((name) => name.startsWith(this.#prefix))
      .map((name) => name.slice(this.#prefix.length) as TaskId);
  }

  /** An existing folder stays where it is, because a container may mount its files. */
  #folderOf(taskId: TaskId): string {
    const root = this.#roots.find((candidate) => existsSync(this.#folderIn(candidate, taskId)));
    return this.#folderIn(root ?? this.#roots[0], taskId);
  }

  #folderIn(root: string, taskId: TaskId): string {
    return join(root, `${this.#prefix}${taskId}`);
  }
}

async function requireMemory(root: string): Promise<void> {
  const { type } = await statfs(root);
  if (MEMORY_FILE_SYSTEMS.includes(type)) return;
  throw new TaskRefusedError(
    `cannot store its secrets and configs in memory: ${root} is not a tmpfs`,
  );
}

async function writeOwned(path: string, file: MemoryFile): Promise<void> {
  const { uid, gid, mode, data } = file;
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, data, { mode: 0o600, flag: "wx" });
  if (isRoot()) await chown(path, uid, gid);
  else requireReadable(file);
  await chmod(path, mode);
}

/** Only root can change the owner, which does not matter for a file that everyone may read. */
function requireReadable({ label, uid, gid, mode }: MemoryFile): void {
  const isOwn = process.geteuid?.() === uid && process.getegid?.() === gid;
  if (isOwn || (mode & READABLE_BY_ALL) !== 0) return;
  throw new TaskRefusedError(
    `${label}: only root can restrict it to user ${uid}:${gid}; run skepd as root, or use mode 0444`,
  );
}

function isRoot(): boolean {
  return process.geteuid?.() === 0;
}
