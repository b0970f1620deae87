/** Runs restic's commands in the container of a helper. */
import { within } from "../../../../shared/async/time-limit.js";
import { MINUTE_MS } from "../../../../shared/core/time.js";
import { ClusterError, FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import type { Snapshot } from "../../../../shared/records/backups.js";
import {
  AwaitedLine,
  CommandFailedError,
  type ContainerCommand,
  runCommand,
  streamCommand,
} from "../../../dispatcher/node-access/tunnels/container-commands.js";
import type { TaskContainer } from "../../../orchestration/own-services/core/helper-state.js";
import type { Upload, Uploaded } from "./backup-storage.js";
import type { TemporaryFiles } from "./core/helper-templates.js";
import { IMAGES_HOST, type ImageSnapshots, parseImageSnapshots } from "./core/image-archives.js";
import { RepositoryError } from "./core/repository-error.js";
import { forgettingIncomplete, storingConfirmedInput } from "./core/shell-command.js";
import {
  COMPLETE_HOST,
  COMPLETE_PATH,
  completionMarksOf,
  CONTENT_PATHS,
  describeSnapshot,
  goodSnapshotsOf,
  NEEDS_COMPLETION_MARK,
  parseExpired,
  parseSnapshots,
  SNAPSHOT_TAG,
  type Snapshots,
  snapshotTags,
} from "./core/snapshots.js";
import { DumpInput } from "./dump-input.js";
import type { JobContext } from "./job-context.js";
import type { Repository } from "./repository.js";
import { CREDENTIAL_FILES, resticCommand, savedId, timeFlag } from "./restic-command.js";

/** restic's exit statuses since 0.17.1. */
export const STATUS = {
  fatal: 1,
  incomplete: 3,
  noRepository: 10,
  locked: 11,
  wrongPassword: 12,
} as const;
/** A process that a signal has ended has this exit status or a higher one. */
const KILLED = 128;
/** By itself, restic tries a server that does not answer for 15 minutes. */
const OPEN_LIMIT_MS = MINUTE_MS;
const DUMP_SIZE_FILE = "/dev/shm/size";
const LIST_SNAPSHOTS = ["snapshots", "--json", `--tag=${SNAPSHOT_TAG}`];

type ResticContext = Pick<JobContext, "clock" | "onStep" | "signal" | "tunnels">;

export interface ResticHelper {
  readonly container: TaskContainer;
  readonly repository: Repository;
  readonly temporaryFiles: TemporaryFiles;
  /** A command that locks the repository has begun, and was not seen to end by itself. */
  mayHaveLock: boolean;
  /** The repository has answered. */
  isOpen: boolean;
}

export interface ImageFile {
  readonly path: string;
  readonly tags: readonly string[];
  readonly atMs: number;
  readonly content: NonNullable<ContainerCommand["input"]>;
}

export class Restic {
  readonly repository: Repository;
  readonly #context: ResticContext;
  readonly #helper: ResticHelper;
  #unlocked: Promise<void> | undefined;

  constructor(context: ResticContext, helper: ResticHelper) {
    this.repository = helper.repository;
    this.#context = context;
    this.#helper = helper;
  }

  async writeCredentials(): Promise<void> {
    for (const name of ["sshKey", "knownHosts", "caCerts"] as const)
      if (this.repository[name] !== "")
        await this.writeFile(CREDENTIAL_FILES[name], [Buffer.from(this.repository[name])]);
  }

  /** @returns the size of the file @throws unless all of the content has arrived */
  async writeFile(path: string, content: NonNullable<ContainerCommand["input"]>): Promise<number> {
    let bytes = 0;
    async function* input(): AsyncIterable<Uint8Array> {
      for await (const chunk of content) {
        bytes += chunk.length;
        yield chunk;
      }
    }
    const command = ["sh", "-c", 'umask 077 && cat > "$0" && wc -c < "$0"', path];
    const write = { title: `writing ${path}`, command, input: input() };
    const written = Number(await runCommand(this.#context, this.#helper.container, write));
    if (written === bytes) return bytes;
    throw new FailedPreconditionError(`only ${written} of ${bytes} bytes have arrived in ${path}`);
  }

  /** @throws unless the repository answers soon */
  async open(): Promise<void> {
    if (!this.#helper.isOpen) await this.#read(["cat", "config"]);
  }

  async snapshots(): Promise<Snapshots> {
    return parseSnapshots(await this.#read(LIST_SNAPSHOTS));
  }

  /** The snapshot counts only once this has stored its completion mark too. */
  async backUp(upload: Upload): Promise<Uploaded> {
    const source = [`--exclude=${NEEDS_COMPLETION_MARK}`, CONTENT_PATHS[upload.source.content]];
    const backup = this.#backupCommand(upload, source);
    const command = forgettingIncomplete(upload.key, backup.command);
    this.#context.onStep("uploading");
    const uploaded = await this.#store(() => ({ ...backup, command }));
    if (uploaded.incomplete !== undefined) return uploaded;
    const names = [`--host=${COMPLETE_HOST}`, `--tag=${SNAPSHOT_TAG}`];
    const file = ["--stdin", `--stdin-filename=${COMPLETE_PATH}${uploaded.id}`];
    const mark = this.#command(["backup", "--retry-lock=10s", ...names, ...file]);
    await this.#store(() => ({ ...mark, input: [Buffer.from("\n")] }));
    return uploaded;
  }

  /**
   * The dump needs no room on the node. It begins once restic has its lock, and is stored only if it ends well.
   * @returns undefined if the dump is empty; nothing is stored then
   * @throws what the dump throws
   */
  async backUpDump(upload: Upload, dump: AsyncIterable<Uint8Array>): Promise<Uploaded | undefined> {
    const backup = this.#backupCommand(upload, [`--stdin-filename=${CONTENT_PATHS.dump}`]);
    const command = storingConfirmedInput(backup.command, DUMP_SIZE_FILE);
    const input = new DumpInput(dump, (bytes) =>
      this.writeFile(DUMP_SIZE_FILE, [Buffer.from(String(bytes))]),
    );
    try {
      return await this.#store(() => {
        const awaitedLine = new AwaitedLine(/^reading\n/m);
        return { ...backup, command, input: input.read(awaitedLine.found), awaitedLine };
      });
    } catch (error) {
      if (input.isEmpty && error instanceof RepositoryError) return undefined;
      throw input.failure ?? error;
    }
  }

  async imageSnapshots(): Promise<ImageSnapshots> {
    return parseImageSnapshots(await this.#read(["snapshots", "--json", `--host=${IMAGES_HOST}`]));
  }

  /** The content needs no room on the node. It can be read only once, so restic itself waits for a lock. */
  async backUpImageFile({ atMs, content, path, tags }: ImageFile): Promise<void> {
    const names = [`--host=${IMAGES_HOST}`, timeFlag(atMs), ...tags.map((tag) => `--tag=${tag}`)];
    const source = ["--stdin", `--stdin-filename=${path}`];
    this.#unlocked ??= this.unlock();
    await this.#unlocked;
    const backup = this.#command(["backup", "--quiet", "--retry-lock=5m", ...names, ...source]);
    await this.#run({ ...backup, input: content });
  }

  /** Reads one file of a snapshot. It takes no lock, so the repository may be read-only. */
  dump(id: string, path: string): AsyncIterable<Uint8Array> {
    const dump = this.#command(["dump", "--no-lock", id, path]);
    return streamCommand(this.#context, this.#helper.container, dump);
  }

  /**
   * Reads a dump from the repository, even if a lost host has left a lock.
   * @throws FailedPreconditionError the dump cannot be read; no damaged part has been yielded
   */
  async *readDump({ id }: Snapshot): AsyncIterable<Uint8Array> {
    const read = (flag: string): AsyncIterable<Uint8Array> =>
      this.#stream(this.#command(["dump", flag, id, CONTENT_PATHS.dump]));
    try {
      try {
        yield* read("--retry-lock=5s");
      } catch (error) {
        rethrowUnlessStatus(error, STATUS.locked);
        yield* read("--no-lock");
      }
    } catch (error) {
      if (!(error instanceof CommandFailedError)) throw error;
      // Callers would mistake a CommandFailedError for a failure of the load.
      throw new FailedPreconditionError(error.message, { cause: error });
    }
  }

  /** Reads a dump and keeps none of it. @throws CommandFailedError it is damaged */
  async checkDump(snapshot: Snapshot): Promise<void> {
    this.#context.onStep(`reading ${describeSnapshot(snapshot)}`);
    const dump = this.#command(["dump", "--no-lock", snapshot.id, CONTENT_PATHS.dump]);
    const command = ["sh", "-c", 'exec "$@" >/dev/null', "sh", ...dump.command];
    await runCommand(this.#context, this.#helper.container, { ...dump, command });
  }

  /** The space that the snapshot takes in the repository, where it is compressed and has each block once. */
  async storedBytes({ id }: Snapshot): Promise<number> {
    const stats = this.#command(["stats", "--no-lock", "--json", "--mode=raw-data", id]);
    const output = await runCommand(this.#context, this.#helper.container, stats);
    return Number(/"total_size": ?(\d+)/.exec(output)?.[1] ?? 0);
  }

  /** @param keep the flags that say which backups are kept */
  async expired(key: string, keep: readonly string[]): Promise<readonly string[]> {
    const which = [`--host=${key}`, `--tag=${SNAPSHOT_TAG}`, "--group-by=host,tags"];
    const groups = await this.#read(["forget", "--dry-run", "--json", ...which, ...keep]);
    const good = goodSnapshotsOf(await this.snapshots(), key);
    return parseExpired(groups, new Set(good.map(({ id }) => id)));
  }

  async forget(ids: readonly string[]): Promise<void> {
    const marks = completionMarksOf(await this.#read(LIST_SNAPSHOTS), ids);
    const forget = this.#command(["forget", "--quiet", "--prune", ...ids, ...marks]);
    try {
      await this.#run(forget);
    } catch (error) {
      rethrowUnlessStatus(error, STATUS.locked);
      await this.unlock();
      await this.#run(forget);
    }
  }

  /** It needs an exclusive lock, and waits for that. */
  async removeKey(id: string): Promise<void> {
    const remove = this.#command(["key", "remove", "--retry-lock=10s", id]);
    await this.#whenUnlocked(() => this.#run(remove));
  }

  /** Removes the locks that are older than 30 minutes, and those of ended processes with this host name. */
  async unlock(): Promise<void> {
    await this.runBriefly(["unlock"]);
  }

  /** Restores the snapshot's path below a folder of the container, even if a lost host has left a lock. */
  async restore(snapshot: Snapshot, folder: string, flags = ["--sparse"]): Promise<void> {
    this.#context.onStep(`downloading ${describeSnapshot(snapshot)}`);
    const restore = ["restore", "--quiet", ...flags, `--target=${folder}`, snapshot.id];
    try {
      await this.#run(this.#command([...restore, "--retry-lock=5s"]));
    } catch (error) {
      rethrowUnlessStatus(error, STATUS.locked);
      await this.#run(this.#command([...restore, "--no-lock"]));
    }
  }

  /** Writes the file systems of these paths to their disks. */
  async sync(paths: readonly string[]): Promise<void> {
    const sync = { title: "syncing the disk", command: ["sync", "-f", ...paths] };
    await runCommand(this.#context, this.#helper.container, sync);
  }

  /** The lines of the helper's `/proc/self/mountinfo`. */
  mounts(): Promise<string> {
    const read = { title: "reading the mounts", command: ["cat", "/proc/self/mountinfo"] };
    return runCommand(this.#context, this.#helper.container, read);
  }

  async hasFiles(path: string): Promise<boolean> {
    const command = ["sh", "-c", 'find "$0" -type f | head -n 1', path];
    return (
      (await runCommand(this.#context, this.#helper.container, {
        title: `reading ${path}`,
        command,
      })) !== ""
    );
  }

  /** Runs a command that must end within `OPEN_LIMIT_MS`. @param password default: that of the nodes' key */
  runBriefly(args: readonly string[], password?: string): Promise<string> {
    return within(this.#context, OPEN_LIMIT_MS, "opening the repository", (limited) =>
      runCommand(limited, this.#helper.container, this.#command(args, password)).catch(
        (error: unknown) => {
          const isLate = limited.signal.aborted && !this.#context.signal.aborted;
          throw isLate && error instanceof ClusterError ? new RepositoryError(error) : error;
        },
      ),
    );
  }

  #backupCommand(upload: Upload, source: readonly string[]): ContainerCommand {
    const tags = snapshotTags(upload).map((tag) => `--tag=${tag}`);
    const flags = ["--retry-lock=10s", `--host=${upload.key}`, timeFlag(upload.atMs), ...tags];
    return this.#command(["backup", ...flags, ...source]);
  }

  async #store(backup: () => ContainerCommand): Promise<Uploaded> {
    try {
      return { id: savedId(await this.#whenUnlocked(() => this.#run(backup()))) };
    } catch (error) {
      if (error instanceof CommandFailedError && error.exitCode === STATUS.incomplete)
        return { id: savedId(error.output), incomplete: error.message };
      rethrowUnlessStatus(error, STATUS.fatal);
      throw new RepositoryError(error as CommandFailedError);
    }
  }

  /** Repeats a command for as long as the repository is locked. */
  async #whenUnlocked(run: () => Promise<string>): Promise<string> {
    for (;;) {
      try {
        return await run();
      } catch (error) {
        rethrowUnlessStatus(error, STATUS.locked);
        this.#context.onStep("waiting for a lock on the repository");
        await this.unlock();
      }
    }
  }

  async #read(args: readonly string[]): Promise<string> {
    const output = await this.runBriefly([...args, "--no-lock"]).catch((error: unknown) => {
      const { repository } = this.repository.settings;
      if (!(error instanceof CommandFailedError)) throw error;
      if (error.exitCode === STATUS.wrongPassword) {
        const isOfNodes = this.repository.nodeKey !== this.repository.password;
        const remedy = isOfNodes ? ": `skep backup setup` gives the nodes a new key" : "";
        throw new RepositoryError(
          error,
          `wrong password or no key found for ${repository}${remedy}`,
        );
      }
      if (error.exitCode !== STATUS.noRepository) throw new RepositoryError(error);
      const hint = repository.startsWith("/") ? "; every node must mount the same directory" : "";
      throw new RepositoryError(error, `this node finds no repository at ${repository}${hint}`);
    });
    this.#helper.isOpen = true;
    return output;
  }

  async #run(command: ContainerCommand): Promise<string> {
    this.#helper.mayHaveLock = true;
    const output = await runCommand(this.#context, this.#helper.container, command).catch(
      (error: unknown) => {
        if (error instanceof CommandFailedError)
          this.#helper.mayHaveLock = error.exitCode >= KILLED;
        throw error;
      },
    );
    this.#helper.mayHaveLock = false;
    return output;
  }

  /** Like `#run`, but yields the output. An earlier stream that has lost its reader may still hold a lock. */
  async *#stream(command: ContainerCommand): AsyncIterable<Uint8Array> {
    const hadLock = this.#helper.mayHaveLock;
    this.#helper.mayHaveLock = true;
    try {
      yield* streamCommand(this.#context, this.#helper.container, command);
    } catch (error) {
      if (error instanceof CommandFailedError)
        this.#helper.mayHaveLock = hadLock || error.exitCode >= KILLED;
      throw error;
    }
    this.#helper.mayHaveLock = hadLock;
  }

  #command(args: readonly string[], password = this.repository.nodeKey): ContainerCommand {
    return resticCommand(this.#helper, args, password);
  }
}

export function rethrowUnlessStatus(error: unknown, expected: number): void {
  if (!(error instanceof CommandFailedError && error.exitCode === expected)) throw error;
}
