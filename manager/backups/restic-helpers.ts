/**
 * The helpers in which restic runs. An operation has one at a time, and keeps it until it needs other
 * volumes. The services are the only record, so a new leader closes what a former one has begun.
 */
import { abortable } from "../../shared/async/signals.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import { ClusterError, FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { CLUSTER_BACKUP, NO_REPOSITORY } from "../../shared/model/backup.js";
import type { ServiceId } from "../../shared/model/ids.js";
import { canonicalText } from "../../shared/model/stable-hash.js";
import { isOnDownNode } from "../orchestration/orchestrator/core/node-eligibility.js";
import { helperState } from "../own-services/core/helper-state.js";
import { allOperations } from "../volumes/core/lookup/read-volumes.js";
import {
  type HelperVolume,
  resticTemplate,
  type TemporaryFiles,
  temporaryFilesFor,
} from "./core/helper-templates.js";
import { type StorageOptions, within, type Work } from "./job-context.js";
import {
  allHelpers,
  createHelper,
  type Helper,
  removeHelpers,
  untilRunning,
} from "./operation-helpers.js";
import { readRepository, type Repository, type RepositoryKind } from "./repository.js";
import { Restic, type ResticHelper } from "./restic.js";

/** A lock that stays beyond this is removed by the volume's next backup, or by any after 30 minutes. */
const UNLOCK_LIMIT_MS = MINUTE_MS;

export interface ResticNeeds {
  /** Default: that of the operation's first volume. */
  readonly key?: string;
  readonly volumes?: readonly HelperVolume[];
  readonly kind?: RepositoryKind;
}

export class ResticHelpers {
  readonly #options: StorageOptions;
  /** By operation, the helper that this leader has created last. */
  readonly #own = new Map<string, { readonly id: ServiceId; readonly running?: ResticHelper }>();
  readonly #closing = new Map<string, Promise<void>>();

  constructor(options: StorageOptions) {
    this.#options = options;
  }

  async provide(work: Work, needs: ResticNeeds = {}): Promise<Restic> {
    const { nodeId, operationId, signal, store } = work;
    const operation = allOperations(store.committed).find(({ id }) => id === operationId);
    const {
      key = operation?.volumes[0] ?? CLUSTER_BACKUP,
      kind = "repository",
      volumes = [],
    } = needs;
    const repository = readRepository(store.committed, kind);
    if (repository === undefined) throw new FailedPreconditionError(NO_REPOSITORY);
    const idle = volumes.length === 0 ? this.#idleHelper(work, repository) : undefined;
    if (idle !== undefined) return new Restic(work, idle);

    work.onStep("opening the repository");
    await this.close(operationId, signal);
    // Two helpers with one host name would take each other's locks for stale.
    for (const other of allHelpers(store.committed))
      if (other.key === key) await this.close(other.operationId, signal);
    const temporaryFiles = temporaryFilesFor(await work.rooms.read({ nodeId }, signal));
    const template = resticTemplate(repository.settings, { nodeId, key, temporaryFiles }, volumes);
    const id = await createHelper(work, { key, purpose: "restic", template });
    this.#own.set(operationId, { id });
    const running = await connect(work, id, repository, temporaryFiles);
    this.#own.set(operationId, { id, running });
    return new Restic(work, running);
  }

  async close(operationId: string, signal: AbortSignal): Promise<void> {
    for (let other; (other = this.#closing.get(operationId));)
      await abortable(Promise.allSettled([other]), signal);
    const closing = this.#close(operationId, signal).finally(() =>
      this.#closing.delete(operationId),
    );
    this.#closing.set(operationId, closing);
    await closing;
  }

  unclosed(): readonly string[] {
    const stored = allHelpers(this.#options.store.committed).map(({ operationId }) => operationId);
    return [...new Set([...stored, ...this.#own.keys(), ...this.#closing.keys()])];
  }

  /** The operation's helper, if it runs on the job's node with this repository and holds no lock. */
  #idleHelper(
    { nodeId, operationId, store }: Work,
    repository: Repository,
  ): ResticHelper | undefined {
    const own = this.#own.get(operationId);
    if (own?.running === undefined || own.running.mayHaveLock) return undefined;
    const state = helperState(store.committed, own.id);
    if (state.kind !== "running" || state.container.nodeId !== nodeId) return undefined;
    const hasSameRepository = canonicalText(own.running.repository) === canonicalText(repository);
    return hasSameRepository ? own.running : undefined;
  }

  async #close(operationId: string, signal: AbortSignal): Promise<void> {
    const helpers = (): readonly Helper[] =>
      allHelpers(this.#options.store.committed).filter((one) => one.operationId === operationId);
    const own = this.#own.get(operationId);
    this.#own.delete(operationId);
    const mayHaveLock = ({ id, purpose }: Helper): boolean =>
      purpose === "restic" && (id !== own?.id || own.running?.mayHaveLock === true);
    for (const helper of helpers().filter(mayHaveLock)) await this.#unlock(helper, signal);
    await removeHelpers(
      { ...this.#options, signal },
      helpers().map(({ id }) => id),
    );
  }

  /** restic may have been killed, so a helper with the same host name takes its place and removes its lock. */
  async #unlock({ id, key, operationId }: Helper, signal: AbortSignal): Promise<void> {
    const { logger, store } = this.#options;
    const repository = readRepository(store.committed, "repository");
    const [task] = store.committed.tasksOfService(id);
    // On a node that is only cut off, restic still needs its lock.
    if (!repository || task?.nodeId === undefined || isOnDownNode(store.committed, task)) return;
    const { nodeId } = task;
    const work = { ...this.#options, operationId, nodeId, signal, onStep: () => undefined };
    // The disk may be the reason why restic was killed.
    const temporaryFiles = "memory";
    const template = resticTemplate(repository.settings, { nodeId, key, temporaryFiles }, []);
    const successor = await createHelper(work, { key, purpose: "restic", template });
    await removeHelpers(work, [id]);
    try {
      await within(work, UNLOCK_LIMIT_MS, "unlocking the repository", async (limited) => {
        const helper = await connect(limited, successor, repository, temporaryFiles);
        const restic = new Restic(limited, helper);
        // Process ids begin again in each container, so one run may itself have the id in the lock.
        await restic.unlock();
        await restic.unlock();
      });
    } catch (error) {
      if (!(error instanceof ClusterError) || signal.aborted) throw error;
      logger.warn({ volume: key, error }, "a lock may remain in the repository");
    }
  }
}

async function connect(
  work: Work,
  id: ServiceId,
  repository: Repository,
  temporaryFiles: TemporaryFiles,
): Promise<ResticHelper> {
  const container = await untilRunning(work, id, "restic");
  const helper = { container, repository, temporaryFiles, mayHaveLock: false, isOpen: false };
  await new Restic(work, helper).writeCredentials();
  return helper;
}
