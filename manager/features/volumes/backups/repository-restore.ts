/** Reads a cluster from a repository, on a host that is in none: its state, and then its images. */
import { assert } from "../../../../shared/errors/assert.js";
import { ClusterError, FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { CLUSTER_BACKUP } from "../../../../shared/model/backup.js";
import type { Random } from "../../../../shared/ports/random.js";
import type { Snapshot } from "../../../../shared/records/backups.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Transaction } from "../../../store/store-access.js";
import { BlobFolder } from "../../images/blob-folder.js";
import { chooseState, type StateChoice } from "./core/choose-state.js";
import { describeSnapshot, goodSnapshotsOf } from "./core/snapshots.js";
import { downloadImages } from "./image-snapshots.js";
import { LocalRestic, type LocalResticOptions } from "./local-restic.js";
import { putRepository, readRepository, type Repository } from "./repository.js";
import { provideNodeKey } from "./repository-keys.js";
import { decryptState, downloadState } from "./state-snapshot.js";

export interface RestoreOrder extends StateChoice {
  readonly repository: Repository;
  /** The password at the time of the backup, if it has changed since. */
  readonly passphrase?: string | undefined;
  /** The image with restic, if the user has named one. */
  readonly image?: string | undefined;
  readonly skipsImages?: boolean | undefined;
}

export type RestoreOptions = LocalResticOptions & { readonly random: Random };

/** Its methods throw a ClusterError that names the cause. */
export class RepositoryRestore implements AsyncDisposable {
  readonly #options: RestoreOptions;
  readonly #order: RestoreOrder;
  readonly #local: LocalRestic;
  #snapshot: Snapshot | undefined;
  #nodeKey: string | undefined;

  constructor(options: RestoreOptions, order: RestoreOrder) {
    this.#options = options;
    this.#order = order;
    this.#local = new LocalRestic(options, order.repository);
  }

  /** The backup that `state` has chosen. */
  get snapshot(): Snapshot {
    assert(this.#snapshot !== undefined, "the state was not read");
    return this.#snapshot;
  }

  /** The backups of the state, newest first. */
  async list(): Promise<readonly Snapshot[]> {
    const restic = await this.#local.open();
    await restic.open(); // its errors are plain text, unlike those of a listing
    return goodSnapshotsOf(await restic.snapshots(), CLUSTER_BACKUP);
  }

  /** Yields the state in the form of `swarm backup`. restic starts only when the first chunk is requested. */
  async *state(): AsyncIterable<Uint8Array> {
    const { repository, passphrase = repository.password } = this.#order;
    const snapshot = chooseState(await this.list(), this.#order);
    this.#snapshot = snapshot;
    const encrypted = await downloadState(await this.#local.open(), snapshot);
    const content = await decryptState(encrypted, passphrase, this.#options.random);
    if (content === undefined)
      throw new FailedPreconditionError(
        `${describeSnapshot(snapshot)} is encrypted with the password of that time: name its file with --passphrase-file`,
      );
    yield* content;
  }

  /** @param path the folder for the images of the new manager */
  async complete(view: StoreView, path: string): Promise<void> {
    const { skipsImages } = this.#order;
    if (skipsImages !== true) await this.#downloadImages(view, path);
    const former = readRepository(view, "repository");
    if (former === undefined) return;
    // A repository that `restic copy` has filled lacks the key of the nodes, and so does one whose key was rotated since.
    const restic = await this.#local.open(former.nodeKey);
    this.#nodeKey = await provideNodeKey(restic, this.#options.random);
  }

  /**
   * The restored cluster uses the repository from which it was read. Otherwise a rehearsal on a copy of the
   * repository would write to the original.
   */
  amend(tx: Transaction): void {
    const former = readRepository(tx.view, "repository");
    if (former === undefined) return;
    const { repository: given, image = former.settings.image } = this.#order;
    const settings = { ...former.settings, repository: given.settings.repository, image };
    const repository = { ...given, settings, nodeKey: this.#nodeKey ?? former.nodeKey };
    putRepository(tx, this.#options.random, "repository", repository);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#local[Symbol.asyncDispose]();
  }

  async #downloadImages(view: StoreView, path: string): Promise<void> {
    const folder = new BlobFolder({ path, limitBytes: Infinity, clock: this.#options.clock });
    const state = { view, atMs: this.snapshot.atMs };
    try {
      await downloadImages(await this.#local.open(), state, () => folder.begin("copy"));
    } catch (cause) {
      if (!(cause instanceof ClusterError)) throw cause;
      throw new FailedPreconditionError(
        `cannot restore the images: ${cause.message}; --skip-images restores the cluster without them`,
        { cause },
      );
    }
  }
}
