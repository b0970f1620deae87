/**
 * The helper services in which restic runs. An operation has one such helper at a time, and keeps it until it
 * needs other volumes. The services are in the store, so a new leader can close the helpers of a former leader.
 */
import { abortable } from "../../../../shared/async/signals.js";
import { within } from "../../../../shared/async/time-limit.js";
import { MINUTE_MS } from "../../../../shared/core/time.js";
import { ClusterError, FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { CLUSTER_BACKUP, NO_REPOSITORY } from "../../../../shared/model/backup.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { canonicalText } from "../../../../shared/model/stable-hash.js";
import { isLostWithNode } from "../../../orchestration/orchestrator/core/node-eligibility.js";
import { helperState } from "../../../orchestration/own-services/core/helper-state.js";
import { allOperations } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  type HelperVolume,
  resticTemplate,
  type TemporaryFiles,
  temporaryFilesFor,
} from "./core/helper-templates.js";
import type { JobContext, StorageOptions } from "./job-context.js";
import {
  allHelpers,
  createHelper,
  type Helper,
  removeHelpers,
  untilRunning,
} from "./operation-helpers.js";
import { readRepository, type Repository, type RepositoryKind } from "./repository.js";
import { Restic, type ResticHelper } from "./restic.js";

/** If unlocking takes longer, the lock stays. The volume's next backup removes it, and after 30 minutes any backup does. */
const UNLOCK_LIMIT_MS = MINUTE_MS;

export interface ResticNeeds {
  /** The default is the key of the operation's first volume. */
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

  async provide(context: JobContext, needs: ResticNeeds = {}): Promise<Restic> {
    const { nodeId, operationId, signal, store } = context;
    const operation = allOperations(store.committed).find(({ id }) => id === operationId);
    const {
      key = operation?.volumes[0] ?? CLUSTER_BACKUP,
      kind = "repository",
      volumes = [],
    } = needs;
    const repository = readRepository(store.committed, kind);
    if (repository === undefined) throw new FailedPreconditionError(NO_REPOSITORY);
    const idle = volumes.length === 0 ? this.#idleHelper(context, repository) : undefined;
    if (idle !== undefined) return new Restic(context, idle);

    context.onStep("opening the repository");
    await this.close(operationId, signal);
    // Two helpers with one host name would regard each other's locks as stale.
    for (const other of allHelpers(store.committed))
      if (other.key === key) await this.close(other.operationId, signal);
    const temporaryFiles = temporaryFilesFor(await context.rooms.read({ nodeId }, signal));
    const template = resticTemplate(repository.settings, { nodeId, key, temporaryFiles }, volumes);
    const id = await createHelper(context, { key, purpose: "restic", template });
    this.#own.set(operationId, { id });
    const running = await connect(context, id, repository, temporaryFiles);
    this.#own.set(operationId, { id, running });
    return new Restic(context, running);
  }

  async close(operationId: string, signal: AbortSignal): Promise<void> {
    // Calls for the same operation run one after the other.
    while (this.#closing.has(operationId))
      await abortable(Promise.allSettled([this.#closing.get(operationId)]), signal);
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
    { nodeId, operationId, store }: JobContext,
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
      allHelpers(this.#options.store.committed).filter(
        (helper) => helper.operationId === operationId,
      );
    const own = this.#own.get(operationId);
    this.#own.delete(operationId);
    const mayHaveLock = ({ id, purpose }: Helper): boolean => {
      if (purpose !== "restic") return false;
      // Nothing is known about the commands in any other helper, which a former leader may have created.
      if (id !== own?.id) return true;
      return own.running?.mayHaveLock === true;
    };
    for (const helper of helpers().filter(mayHaveLock)) await this.#unlock(helper, signal);
    await removeHelpers(
      { ...this.#options, signal },
      helpers().map(({ id }) => id),
    );
  }

  /** restic may have been killed, so a new helper with the same host name replaces this helper and removes its lock. */
  async #unlock({ id, key, operationId }: Helper, signal: AbortSignal): Promise<void> {
    const { logger, store } = this.#options;
    const repository = readRepository(store.committed, "repository");
    const [task] = store.committed.tasksOfService(id);
    // On a node that is only cut off, restic still needs its lock.
    if (!repository || task?.nodeId === undefined || isLostWithNode(store.committed, task)) return;
    const { nodeId } = task;
    const context = { ...this.#options, operationId, nodeId, signal, onStep: () => undefined };
    // The disk may be the reason why restic was killed.
    const temporaryFiles = "memory";
    const template = resticTemplate(repository.settings, { nodeId, key, temporaryFiles }, []);
    const successor = await createHelper(context, { key, purpose: "restic", template });
    await removeHelpers(context, [id]);
    try {
      await within(context, UNLOCK_LIMIT_MS, "unlocking the repository", async (limited) => {
        const helper = await connect(limited, successor, repository, temporaryFiles);
        const restic = new Restic(limited, helper);
        // Process ids begin again in each container, so a run of `unlock` may have the very id that is in the
        // lock, and regard the lock as live. The second run has another id.
        await restic.unlock();
        await restic.unlock();
      });
    } catch (error) {
      if (!(error instanceof ClusterError) || signal.aborted) throw error;
      logger.warn({ volume: key, error }, "a lock may remain in the repository");
    }
  }
}

/** Waits for the helper's container, and gives it the repository's credentials. */
async function connect(
  context: JobContext,
  id: ServiceId,
  repository: Repository,
  temporaryFiles: TemporaryFiles,
): Promise<ResticHelper> {
  const container = await untilRunning(context, id, "restic");
  const helper = { container, repository, temporaryFiles, mayHaveLock: false, isOpen: false };
  await new Restic(context, helper).writeCredentials();
  return helper;
}
