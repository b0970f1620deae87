/**
 * Locks the files of this manager with the swarm's unlock key, and follows when the key is rotated
 * or autolock is turned off: the node's private key, and the keys of log and snapshots. Runs on
 * every manager, and catches up on one that was off meanwhile.
 *
 * At every moment there is one unlock key that opens all files, or none is needed: during a change
 * the private key is stored for both unlock keys, and the keys of the log are changed in one step.
 * Until a client has fetched the new key, the former one leads to it (`spare-keys.ts`).
 */
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { StorageFailedError } from "../../raft/files/log-errors.js";
import type { LockableFiles } from "../../raft/lockable-files.js";
import type { StoreReader, StoreWatcher, Watch } from "../../store/store-access.js";
import type { SpareKeys } from "./spare-keys.js";

/** The node's private key on disk. */
export interface LockableIdentity {
  /** Each of these keys opens the private key. If there are none, it is not locked. */
  readonly unlockKeys: readonly string[];
  /** Durable once resolved. */
  lock(unlockKeys: readonly string[]): Promise<void>;
}

export interface AutolockOptions {
  readonly store: StoreReader & StoreWatcher;
  readonly files: Pick<LockableFiles, "isLockedWith" | "replaceOutdated" | "setUnlockKey">;
  readonly identity: LockableIdentity;
  readonly spareKeys: Pick<SpareKeys, "add" | "remove">;
  /** Applies everything that was committed before the call. @throws NoLeaderError */
  readonly catchUp: () => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The content of the disk is unknown: the process must exit. */
  readonly onFatal: (error: unknown) => void;
}

const RETRY_MS = 1_000;

export class Autolock {
  readonly #options: AutolockOptions;
  readonly #watch: Watch;
  #last: Promise<void> = Promise.resolve();
  #retry: Timer | undefined;
  #isClosed = false;
  /** The reason of the last failure. It is logged once, however often the attempt is repeated. */
  #lastFailure = "";

  constructor(options: AutolockOptions) {
    this.#options = options;
    this.#watch = options.store.watch(({ events }) => {
      if (events.some(({ type }) => type === "cluster")) void this.reconcile();
    });
    void this.reconcile();
  }

  /** Resolves after an attempt that began after this call. A failed one is logged and repeated. */
  reconcile(): Promise<void> {
    this.#last = this.#last.then(() => this.#attempt());
    return this.#last;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#watch.close();
    await this.#last;
    this.#retry?.cancel();
  }

  async #attempt(): Promise<void> {
    if (this.#isClosed) return;
    const { clock, logger, onFatal } = this.#options;
    this.#retry?.cancel();
    try {
      await this.#follow();
      this.#lastFailure = "";
    } catch (error) {
      if (error instanceof StorageFailedError) {
        onFatal(error);
        return;
      }
      const reason = error instanceof Error ? error.message : String(error);
      if (reason !== this.#lastFailure)
        logger.info(
          { reason },
          "the files of this manager do not follow the unlock key yet; retrying",
        );
      this.#lastFailure = reason;
      this.#retry = clock.after(RETRY_MS, () => void this.reconcile());
    }
  }

  async #follow(): Promise<void> {
    const { catchUp, files, identity, logger, spareKeys, store } = this.#options;
    const isUnseen = (): boolean => store.committed.cluster()?.unlockKeyUnseen === true;
    const read = (): string | undefined => store.committed.cluster()?.unlockKey;
    if (store.committed.cluster() === undefined) return; // a new manager waits for the state
    if (!(await this.#isLockedWith(read()))) {
      // After a restart and on a new manager the state may be an old one, with another key or none.
      await catchUp();
      const unlockKey = read();
      const wanted = unlockKey === undefined ? [] : [unlockKey];
      const [former] = identity.unlockKeys;
      if (isUnseen() && unlockKey !== undefined && unlockKey !== former)
        await spareKeys.add(former, unlockKey);
      if (!(await files.isLockedWith(unlockKey))) {
        await identity.lock([...new Set([...identity.unlockKeys, ...wanted])]);
        await files.setUnlockKey(unlockKey);
        const change = unlockKey === undefined ? "unlocked" : "locked with a new unlock key";
        logger.info({}, `the files of this manager are ${change}`);
      }
      await identity.lock(wanted);
    }
    if (!isUnseen() && identity.unlockKeys[0] === read()) await spareKeys.remove();
    if (read() !== undefined) await files.replaceOutdated();
  }

  async #isLockedWith(unlockKey: string | undefined): Promise<boolean> {
    const { files, identity } = this.#options;
    const [first, ...others] = identity.unlockKeys;
    return first === unlockKey && others.length === 0 && (await files.isLockedWith(unlockKey));
  }
}
