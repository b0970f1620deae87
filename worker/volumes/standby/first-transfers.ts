/** The first transfers of a sender. They run beside its rounds, so a large new volume does not make its set late. */
import type { Limiter } from "../../../shared/async/limiter.js";
import { backOffMs } from "../../../shared/core/back-off.js";
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import { assert } from "../../../shared/errors/assert.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { SnapshotName } from "../../../shared/model/standby/moment.js";
import type { ReplicatedVolume } from "../../../shared/model/standby/replication.js";
import type { AcceptedVolume } from "../../../shared/model/standby/round-messages.js";
import { isSameCopy } from "./core/admission.js";
import { type FailureStreak, withFailure } from "./core/failure-streak.js";
import { type SendContext, sendMissing } from "./send-snapshot.js";
import type { Pins } from "./snapshot-catalog.js";

/** Each attempt may send much, such as until the receiver's pool is full. */
const RETRY = { firstMs: SECOND_MS, limitMs: MINUTE_MS };
/** After a pass of this length, little is left for the volume's first round. */
const SHORT_PASS_MS = 5 * SECOND_MS;
/** A volume that is written as fast as it is sent never has a short pass. */
const PASSES = 4;

interface FirstTransfersOptions extends SendContext {
  readonly limiter: Limiter;
  readonly onShared: (snapshot: SnapshotName) => void;
  /** A volume can join the rounds. */
  readonly onSent: () => void;
  readonly onFailed: (key: string, error: unknown) => void;
}

interface Attempts {
  readonly key: string;
  readonly copyId: string;
  readonly cancellation: AbortController;
  isRunning: boolean;
  retryMs: number;
  /** The snapshot that the receiver has got. */
  sentId?: string;
  failures?: FailureStreak;
}

export class FirstTransfers {
  readonly #options: FirstTransfersOptions;
  readonly #byKey = new Map<string, Attempts>();
  readonly #running = new Set<Promise<void>>();

  constructor(options: FirstTransfersOptions) {
    this.#options = options;
  }

  errorOf(key: string): string | undefined {
    return this.#byKey.get(key)?.failures?.report?.message;
  }

  /** The snapshots that are sent completely. */
  get sentIds(): string[] {
    return [...this.#byKey.values()].flatMap(({ sentId }) => sentId ?? []);
  }

  /**
   * Begins the first transfers that are due.
   * @param sentBefore the value of `sentIds` when the receiver was asked for its snapshots
   * @returns the volumes that need none, and so take part in the round
   */
  sortOut(volumes: readonly AcceptedVolume[], sentBefore: readonly string[]): AcceptedVolume[] {
    const joined: AcceptedVolume[] = [];
    for (const volume of volumes) {
      const attempts = this.#byKey.get(volume.key);
      const sentId = attempts?.copyId === volume.copyId ? attempts.sentId : undefined;
      if (volume.isInMoment) this.#forget(volume.key);
      if (volume.isInMoment || (sentId !== undefined && volume.snapshotIds.includes(sentId)))
        joined.push(volume);
      else if (sentId === undefined || sentBefore.includes(sentId)) this.#beginIfDue(volume);
    }
    return joined;
  }

  retryNow(keys: readonly string[]): void {
    for (const attempts of this.#byKey.values())
      if (keys.includes(attempts.key)) attempts.retryMs = -Infinity;
  }

  /** Ends the transfers of all other copies. */
  keepOnly(volumes: readonly ReplicatedVolume[]): void {
    for (const attempts of this.#byKey.values())
      if (!volumes.some((volume) => isSameCopy(volume, attempts))) this.#forget(attempts.key);
  }

  async close(): Promise<void> {
    this.keepOnly([]);
    await Promise.all(this.#running);
  }

  #forget(key: string): void {
    const reason = new UnavailableError(`the first transfer of volume ${key} is no longer needed`);
    this.#byKey.get(key)?.cancellation.abort(reason);
    this.#byKey.delete(key);
  }

  #beginIfDue(volume: AcceptedVolume): void {
    const { copyId, key } = volume;
    let attempts = this.#byKey.get(key);
    if (attempts?.copyId !== copyId) {
      this.#forget(key);
      const cancellation = new AbortController();
      attempts = { key, copyId, cancellation, isRunning: false, retryMs: -Infinity };
      this.#byKey.set(key, attempts);
    }
    if (attempts.isRunning || this.#options.clock.nowMs() < attempts.retryMs) return;
    const running = this.#attempt(volume, attempts).finally(() => this.#running.delete(running));
    this.#running.add(running);
  }

  async #attempt(volume: AcceptedVolume, attempts: Attempts): Promise<void> {
    const { catalog, clock, limiter, logger, onFailed, onSent } = this.#options;
    const { key } = volume;
    const { signal } = attempts.cancellation;
    attempts.isRunning = true;
    delete attempts.sentId;
    // The parent must outlast the wait for a turn.
    const parent = catalog.newestOf(volume);
    using pins = catalog.pin(parent && [parent]);
    try {
      attempts.sentId = await limiter.run(() => this.#send(volume, pins, signal), signal);
      delete attempts.failures;
      onSent();
    } catch (error) {
      if (signal.aborted) return;
      attempts.failures = withFailure(attempts.failures, (error as Error).message, clock.nowMs());
      attempts.retryMs = clock.nowMs() + backOffMs(RETRY, attempts.failures.count);
      logger.warn({ volume: key, error }, "the first transfer of a volume has failed");
      onFailed(key, error);
    } finally {
      attempts.isRunning = false;
      catalog.prune(pins.splice(0).map((snapshot) => snapshot.key));
    }
  }

  /** What was written during a long transfer is sent too, because it would delay the volume's first round. @returns the last snapshot */
  async #send(volume: AcceptedVolume, pins: Pins, signal: AbortSignal): Promise<string> {
    const { catalog, clock, onShared } = this.#options;
    const snapshotIds = [...volume.snapshotIds];
    for (let pass = 1; ; pass++) {
      const beganMs = clock.nowMs();
      const [taken] = await catalog.take([volume], pins, signal);
      assert(taken !== undefined, "a copy has a snapshot");
      await sendMissing(this.#options, { ...volume, snapshotIds }, taken.id, signal);
      snapshotIds.push(taken.id);
      onShared({ key: volume.key, id: taken.id });
      if (pass === PASSES || clock.nowMs() - beganMs < SHORT_PASS_MS) return taken.id;
    }
  }
}
