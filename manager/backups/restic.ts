/** restic's commands, in a helper on one node. */
import { MINUTE_MS } from "../../shared/core/time.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { BackupSnapshot } from "../../shared/model/backup.js";
import type { NodeId } from "../../shared/model/ids.js";
import type { TaskContainer } from "../node-access/tunnels/task-exec.js";
import { type HelperVolume, repositoryInHelper, resticTemplate } from "./core/helper-templates.js";
import { NO_REPOSITORY } from "./core/policies.js";
import {
  CONTENT_PATHS,
  OPERATOR_TAG,
  parseSnapshots,
  SNAPSHOT_TAG,
  type Snapshots,
  withSnapshots,
} from "./core/snapshots.js";
import {
  CommandFailedError,
  type HelperCommand,
  run,
  stream,
  withHelper,
} from "./helper-services.js";
import type { Operation } from "./operation.js";
import { readRepository, type Repository } from "./repository.js";

/** restic's exit statuses since 0.17.1. */
const STATUS = { incomplete: 3, noRepository: 10, locked: 11, wrongPassword: 12 } as const;
/** `init` has no status for it, and its words depend on the storage. */
const EXISTS = /already (?:exists|initialized)/;
/** By itself, restic tries a server that does not answer for 15 minutes. */
const OPEN_LIMIT_MS = MINUTE_MS;
/** In memory, and the container's own. */
const FILES = { sshKey: "/dev/shm/key", knownHosts: "/dev/shm/hosts", caCerts: "/dev/shm/ca" };
const SSH_ARGS = `-i ${FILES.sshKey} -o UserKnownHostsFile=${FILES.knownHosts} -o StrictHostKeyChecking=yes -o BatchMode=yes -o ServerAliveInterval=15`;

export interface ResticPlace {
  readonly nodeId: NodeId;
  readonly volume?: HelperVolume;
  /** Default: the cluster's. */
  readonly repository?: Repository;
}

export function repositoryOf({ view }: Operation): Repository {
  const repository = readRepository(view, "repository");
  if (repository === undefined) throw new FailedPreconditionError(NO_REPOSITORY);
  return repository;
}

export function withRestic<T>(
  operation: Operation,
  { nodeId, repository = repositoryOf(operation), volume }: ResticPlace,
  work: (restic: Restic) => Promise<T>,
): Promise<T> {
  const template = resticTemplate(
    repository.settings,
    { nodeId, recordId: operation.volume },
    volume,
  );
  return withHelper(
    operation,
    { purpose: "restic", title: "restic", template },
    async (container) => {
      const restic = new Restic(operation, container, repository);
      for (const name of ["sshKey", "knownHosts", "caCerts"] as const)
        if (repository[name] !== "")
          await restic.writeFile(FILES[name], [Buffer.from(repository[name])]);
      return await work(restic);
    },
  );
}

export class Restic {
  readonly #operation: Operation;
  readonly #container: TaskContainer;
  readonly #repository: Repository;

  constructor(operation: Operation, container: TaskContainer, repository: Repository) {
    this.#operation = operation;
    this.#container = container;
    this.#repository = repository;
  }

  /** @returns the size of the file @throws unless all of the content has arrived */
  async writeFile(path: string, content: NonNullable<HelperCommand["input"]>): Promise<number> {
    let bytes = 0;
    async function* input(): AsyncIterable<Uint8Array> {
      for await (const chunk of content) {
        bytes += chunk.length;
        yield chunk;
      }
    }
    const command = ["sh", "-c", 'umask 077 && cat > "$0" && wc -c < "$0"', path];
    const write = { title: `writing ${path}`, command, input: input() };
    const written = Number(await run(this.#operation, this.#container, write));
    if (written === bytes) return bytes;
    throw new FailedPreconditionError(`only ${written} of ${bytes} bytes have arrived in ${path}`);
  }

  /** Creates the repository if there is none, and gives the nodes a key to it. */
  async setUp(): Promise<void> {
    const { nodeKey, password } = this.#repository;
    // Only `init` creates a missing bucket: every other command would wait for it.
    const isNew = await this.#open(["init"], password).then(
      () => true,
      (error: unknown) => {
        if (error instanceof CommandFailedError && EXISTS.test(error.message)) return false;
        throw error;
      },
    );
    if (!isNew) {
      const open = ["cat", "config", "--no-lock"];
      await this.#open(open, password);
      const keyStatus = await this.#open(open).then(
        () => 0,
        (error: unknown) => statusOf(error, STATUS.wrongPassword),
      );
      if (keyStatus === 0) return;
    }
    await this.writeFile("/dev/shm/new", [Buffer.from(nodeKey)]);
    const add = ["key", "add", "--user=skep", "--host=nodes", "--new-password-file=/dev/shm/new"];
    await this.#open(add, password);
  }

  async snapshots(): Promise<Snapshots> {
    const list = ["snapshots", "--json", "--no-lock", `--tag=${SNAPSHOT_TAG}`];
    const json = await this.#open(list).catch((error: unknown) => {
      statusOf(error, STATUS.noRepository);
      const { repository } = this.#repository.settings;
      const hint = repository.startsWith("/") ? "; every node must mount the same folder" : "";
      throw new FailedPreconditionError(`this node finds no repository at ${repository}${hint}`);
    });
    return parseSnapshots(json);
  }

  /** As `snapshots`, and stores those of the operation's volume in its record. */
  async recordSnapshots(): Promise<Snapshots> {
    const snapshots = await this.snapshots();
    await this.#operation.update((record) => withSnapshots(record, snapshots));
    return snapshots;
  }

  /** @returns the beginning of the snapshot's id */
  async backUp(content: BackupSnapshot["content"]): Promise<string> {
    const names = [`--host=${this.#operation.volume}`, `--tag=${SNAPSHOT_TAG}`];
    if (this.#operation.run.isByOperator) names.push(`--tag=${OPERATOR_TAG}`);
    const backup = ["backup", "--retry-lock=10s", ...names, CONTENT_PATHS[content]];
    for (;;) {
      try {
        return savedId(await this.#run(backup));
      } catch (error) {
        if (statusOf(error, STATUS.locked, STATUS.incomplete) === STATUS.incomplete) {
          await this.#reject(savedId((error as CommandFailedError).output));
          throw error;
        }
        await this.#operation.step("waiting for a lock on the repository");
        await this.#run(["unlock"]);
      }
    }
  }

  /** @param rules by volume, the flags that say which backups are kept */
  async forget(rules: ReadonlyMap<string, readonly string[]>): Promise<void> {
    await this.#run(["unlock"]);
    for (const [volume, keep] of rules) {
      const { incomplete = [] } = this.#operation.view.backup(volume) ?? {};
      // They would take the places of good ones.
      if (incomplete.length > 0) await this.#run(["forget", ...incomplete]);
      const which = [`--host=${volume}`, `--tag=${SNAPSHOT_TAG}`, "--group-by=host,tags"];
      if (keep.length > 0) await this.#run(["forget", "--quiet", "--prune", ...which, ...keep]);
    }
  }

  /** Restores the snapshot's path in the container. The lock of a lost host must not prevent that. */
  async restore({ id }: BackupSnapshot): Promise<void> {
    const restore = ["restore", "--quiet", "--target=/", id];
    try {
      await this.#run([...restore, "--retry-lock=5s"]);
    } catch (error) {
      statusOf(error, STATUS.locked);
      await this.#run([...restore, "--no-lock"]);
    }
  }

  readFile(path: string): AsyncIterable<Uint8Array> {
    const read = { title: `reading ${path}`, command: ["cat", path] };
    return stream(this.#operation, this.#container, read);
  }

  async #reject(id: string): Promise<void> {
    await this.#operation.update((record) => ({
      ...record,
      incomplete: [...record.incomplete, id],
    }));
    await this.#run(["forget", id]).catch((error: unknown) => statusOf(error, STATUS.locked));
  }

  #open(args: readonly string[], password?: string): Promise<string> {
    return this.#operation.within(OPEN_LIMIT_MS, "opening the repository", (limited) =>
      run(limited, this.#container, this.#command(args, password)),
    );
  }

  #run(args: readonly string[]): Promise<string> {
    return run(this.#operation, this.#container, this.#command(args));
  }

  #command(args: readonly string[], password = this.#repository.nodeKey): HelperCommand {
    const { caCerts, env, nodeKey, settings, sshKey } = this.#repository;
    return {
      title: `restic ${args[0] ?? ""}`,
      command: ["restic", ...(sshKey === "" ? [] : [`--option=sftp.args=${SSH_ARGS}`]), ...args],
      credentials: [...env.flatMap(credentialsIn), nodeKey],
      env: [
        ...env,
        ...(caCerts === "" ? [] : [`RESTIC_CACERT=${FILES.caCerts}`]),
        `RESTIC_REPOSITORY=${repositoryInHelper(settings)}`,
        `RESTIC_PASSWORD=${password}`,
        "RESTIC_CACHE_DIR=/tmp/restic",
      ],
    };
  }
}

/**
 * Errors quote URLs, which have a token escaped, and the parameters of a signature in any order. A short value
 * would also match restic's own words.
 */
function credentialsIn(variable: string): readonly string[] {
  const [, name = "", value = ""] = /^(\w+)=(.{8,})/s.exec(variable) ?? [];
  if (!/KEY|PASSWORD|SAS|SECRET|TOKEN/i.test(name)) return [];
  return [value, encodeURIComponent(value), ...(/\bsig=[^&]+/.exec(value) ?? [])];
}

/** @throws the error, unless restic has ended with one of these statuses */
function statusOf(error: unknown, ...expected: readonly number[]): number {
  if (error instanceof CommandFailedError && expected.includes(error.exitCode))
    return error.exitCode;
  throw error;
}

function savedId(output: string): string {
  const [, id] = /^snapshot ([\da-f]{8,}) saved$/m.exec(output) ?? [];
  if (id !== undefined) return id;
  throw new FailedPreconditionError("restic has named no snapshot: check its image");
}
