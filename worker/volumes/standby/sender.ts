/**
 * Sends the rounds of one set to one receiver. It shares no queue with the senders to other receivers.
 *
 * A volume that the receiver has in no moment gets a first transfer beside the rounds, and joins them afterwards.
 * It then stays in every round, however long that takes, so that a moment never lacks a part of its set.
 */
import { Limiter } from "../../../shared/async/limiter.js";
import { runConcurrently } from "../../../shared/async/run-concurrently.js";
import { abortable, pause } from "../../../shared/async/signals.js";
import { Wakeup } from "../../../shared/async/wakeup.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { ClusterError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import type {
  MomentVolume,
  ReceivedMoment,
  SnapshotName,
} from "../../../shared/model/standby/moment.js";
import type { Replication } from "../../../shared/model/standby/replication.js";
import type { AcceptedVolume } from "../../../shared/model/standby/round-messages.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Fence } from "../fence/fence.js";
import type { VolumeHolds } from "../volume-holds.js";
import { isSameCopy } from "./core/admission.js";
import { type FailureStreak, withFailure } from "./core/failure-streak.js";
import { momentWith, snapshotOf, withoutReceived, withShared } from "./core/ledger.js";
import { FirstTransfers } from "./first-transfers.js";
import type { LedgerStore } from "./ledger-store.js";
import type { RoundLink } from "./round-link.js";
import { callWithin, type SendContext, sendMissing, SILENCE_LIMIT_MS } from "./send-snapshot.js";
import type { SnapshotCatalog } from "./snapshot-catalog.js";

/** A lost host costs the writes of this time, and of the time that a round takes. */
export const ROUND_PERIOD_MS = 2 * SECOND_MS;
/** After a freeze, the tasks run for this many times as long, unless an order waits. */
const REST_FACTOR = 3;
/** A freeze lasts at most 3 s. The remainder of a slower snapshot has stopped no task. */
const LONGEST_REST_MS = REST_FACTOR * 3 * SECOND_MS;
/** The period while rounds keep failing after their freeze. Those that fail before it cost nothing. */
const FAILING_PERIOD_MS = 10 * SECOND_MS;
/** Each transfer has a process on both hosts. */
const TRANSFERS_PER_ROUND = 4;
/** The receiver syncs a file, and its disk may be busy. */
const COMMIT_LIMIT_MS = 15 * SECOND_MS;
/** After a restart, a moment without its leases would replace one with them. So the fence gets this long to report. */
const FENCE_WAIT_MS = 2 * SECOND_MS;
const FENCE_POLL_MS = 50;

export interface SenderOptions {
  readonly link: RoundLink;
  readonly catalog: SnapshotCatalog;
  readonly ledger: LedgerStore;
  readonly fence: Pick<Fence, "isInForce">;
  readonly holds: Pick<VolumeHolds, "heldNames">;
  /** Limits the first transfers to this receiver. */
  readonly firstTransfers: Limiter;
  readonly counters: { sentBytes: number; failedRounds: number };
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface RoundRequest {
  /** The round must have these volumes. If there are none, any round will do. */
  readonly keys: readonly string[];
  /** Gets the bytes that the receiver has got of these volumes since the request. */
  readonly onProgress?: (bytes: number) => void;
}

interface Waiter extends RoundRequest {
  readonly resolve: (moment: ReceivedMoment) => void;
  readonly reject: (error: unknown) => void;
  bytes: number;
}

export class Sender {
  readonly #options: SenderOptions;
  readonly #context: SendContext;
  readonly #first: FirstTransfers;
  readonly #waiters = new Set<Waiter>();
  readonly #wakeup = new Wakeup();
  #replication: Replication;
  #isDue = false;
  #hasEnded = false;
  /** When the tasks have rested from the freeze of this round. Undefined until it has come that far. */
  #restedMs: number | undefined;
  #failures: FailureStreak | undefined;

  constructor(replication: Replication, options: SenderOptions) {
    this.#replication = replication;
    this.#options = options;
    this.#context = { ...options, onBytes: (key, bytes) => this.#countBytes(key, bytes) };
    this.#first = new FirstTransfers({
      ...this.#context,
      limiter: options.firstTransfers,
      onShared: (snapshot) => this.#noteShared([snapshot]),
      onSent: () => this.#hurry(),
      onFailed: (key, error) => {
        options.counters.failedRounds++;
        for (const waiter of this.#waiters) if (waiter.keys.includes(key)) waiter.reject(error);
      },
    });
  }

  get replication(): Replication {
    return this.#replication;
  }

  /** Takes the set's new volumes and leases. */
  follow(replication: Replication): void {
    this.#replication = replication;
    this.#first.keepOnly(replication.volumes);
  }

  errorOf(key: string): string | undefined {
    if (!this.#replication.volumes.some((volume) => volume.key === key)) return undefined;
    return this.#failures?.report?.message ?? this.#first.errorOf(key);
  }

  /** Completes a round that begins after this call. @throws why that round, or a first transfer before it, has failed */
  async round(request: RoundRequest, signal: AbortSignal): Promise<ReceivedMoment> {
    if (this.#hasEnded) throw endedError();
    let waiter: Waiter | undefined;
    const answer = new Promise<ReceivedMoment>((resolve, reject) => {
      waiter = { ...request, resolve, reject, bytes: 0 };
      this.#waiters.add(waiter);
    });
    this.#first.retryNow(request.keys);
    this.#hurry();
    try {
      return await abortable(answer, signal);
    } finally {
      if (waiter !== undefined) this.#waiters.delete(waiter);
    }
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, link } = this.#options;
    await this.#awaitFence(signal);
    while (!signal.aborted) {
      const beganMs = clock.nowMs();
      const waiters = [...this.#waiters];
      this.#isDue = false;
      this.#restedMs = undefined;
      await this.#round(waiters, signal).then(
        () => this.#succeeded(),
        (error: unknown) => this.#failed(error, waiters, signal),
      );
      await this.#pauseUntil(this.#nextRoundMs(beganMs), signal);
    }
    this.#hasEnded = true;
    for (const waiter of this.#waiters) waiter.reject(endedError());
    await this.#first.close();
    link.close();
  }

  async #round(waiters: readonly Waiter[], signal: AbortSignal): Promise<void> {
    const { catalog, clock, fence, link } = this.#options;
    const { setName, volumes: assigned } = this.#replication;
    const { sentIds } = this.#first;
    const begun = await callWithin(clock, SILENCE_LIMIT_MS, signal, (limited) =>
      link.begin({ setName }, limited),
    );
    await catalog.refresh(signal);
    const accepted = begun.volumes.filter((theirs) =>
      assigned.some((volume) => isSameCopy(volume, theirs)),
    );
    for (const waiter of waiters) {
      const unknown = waiter.keys.find((key) => !accepted.some((volume) => volume.key === key));
      if (unknown !== undefined)
        waiter.reject(new UnavailableError(`the receiver does not expect volume ${unknown} yet`));
    }
    const joined = this.#first.sortOut(accepted, sentIds);
    const answered = waiters.filter(({ keys }) =>
      keys.every((key) => joined.some((volume) => volume.key === key)),
    );
    if (joined.length === 0) {
      for (const waiter of answered)
        waiter.reject(new UnavailableError("the first transfer is not complete"));
      return;
    }
    const leaseIds = joined.map(({ key }) => {
      const leaseId = assigned.find((volume) => volume.key === key)?.leaseId;
      return leaseId !== undefined && fence.isInForce(leaseId) ? leaseId : undefined;
    });
    const isOrdered = answered.some(({ keys }) => keys.length > 0);
    const moment = await this.#complete(joined, leaseIds, signal, (volumes) =>
      callWithin(clock, COMMIT_LIMIT_MS, signal, (limited) =>
        link.commit({ setName, roundId: begun.roundId, volumes, isOrdered }, limited),
      ),
    );
    for (const waiter of answered) waiter.resolve(moment);
    await this.#forgetReceived(joined.map(({ key }) => key));
  }

  /** Takes the snapshots, sends those that the receiver lacks, and commits them. */
  async #complete(
    joined: readonly AcceptedVolume[],
    leaseIds: readonly (string | undefined)[],
    signal: AbortSignal,
    commit: (volumes: readonly MomentVolume[]) => Promise<{ readonly ageMs: number }>,
  ): Promise<ReceivedMoment> {
    const { catalog } = this.#options;
    // After a power cut, only the receiver's answer says which snapshots must stay for it.
    this.#noteShared(joined.flatMap((volume) => catalog.newestOf(volume) ?? []));
    using pins = catalog.pin();
    try {
      const taken = await catalog.take(joined, pins, signal, () => this.#onFreeze());
      const limiter = new Limiter(TRANSFERS_PER_ROUND);
      const sends = taken.map(
        ({ copy, id }) =>
          (until: AbortSignal) =>
            limiter.run(() => sendMissing(this.#context, copy, id, until), until),
      );
      await runConcurrently(signal, sends);
      const volumes = taken.map(({ copy: { copyId, key }, id }, index) => {
        const leaseId = leaseIds[index];
        return { key, copyId, snapshotId: id, ...(leaseId !== undefined && { leaseId }) };
      });
      const { ageMs } = await commit(volumes);
      this.#noteShared(volumes.map(snapshotOf));
      return { volumes, ageMs };
    } finally {
      catalog.prune(pins.splice(0).map(({ key }) => key));
    }
  }

  /** Only the freeze counts. The sync before it stops no task, and a rest for it would make the standby older. */
  #onFreeze(): () => void {
    const { clock } = this.#options;
    const beganMs = clock.nowMs();
    return () => {
      const nowMs = clock.nowMs();
      this.#restedMs = nowMs + Math.min(REST_FACTOR * (nowMs - beganMs), LONGEST_REST_MS);
    };
  }

  /**
   * This host was the standby of these volumes, and now has newer moments on another host. A volume with a hold may be
   * moving away, and its moment is then the last round of that move.
   */
  async #forgetReceived(keys: readonly string[]): Promise<void> {
    const { clock, holds, ledger } = this.#options;
    const received = this.#replication.volumes
      .filter(({ key, name }) => keys.includes(key) && !holds.heldNames().includes(name))
      .map(({ key }) => key)
      .filter((key) => momentWith(ledger.current, key) !== undefined);
    if (received.length === 0) return;
    const { receiverId } = this.#replication;
    const wallMs = clock.wallMs();
    await ledger.save((before) => {
      // The former primary may be the receiver, which has newer snapshots by now.
      const shared = before.kept.filter(({ peerId }) => peerId === receiverId);
      return withShared(withoutReceived(before, received, wallMs), receiverId, shared, wallMs);
    });
  }

  #noteShared(snapshots: readonly SnapshotName[]): void {
    const { clock, ledger } = this.#options;
    const { receiverId } = this.#replication;
    ledger.note((before) => withShared(before, receiverId, snapshots, clock.wallMs()));
  }

  #countBytes(key: string, bytes: number): void {
    this.#options.counters.sentBytes += bytes;
    for (const waiter of this.#waiters) {
      if (!waiter.keys.includes(key)) continue;
      waiter.bytes += bytes;
      waiter.onProgress?.(waiter.bytes);
    }
  }

  #succeeded(): void {
    if (this.#failures?.report !== undefined) this.#options.logger.info({}, "rounds work again");
    this.#failures = undefined;
  }

  #failed(error: unknown, waiters: readonly Waiter[], signal: AbortSignal): void {
    if (signal.aborted) return;
    const { clock, counters, logger } = this.#options;
    const { message } = error as Error;
    const before = this.#failures;
    counters.failedRounds++;
    this.#failures = withFailure(before, message, clock.nowMs());
    if (this.#failures.report !== before?.report) logger.warn({ error }, "rounds keep failing");
    else logger.debug({ error }, "a round has failed");
    // The receiver's assignments may only be behind, so the order is worth repeating.
    const isEarly = error instanceof ClusterError && error.code === "permission-denied";
    for (const waiter of waiters) waiter.reject(isEarly ? new UnavailableError(message) : error);
  }

  #hurry(): void {
    this.#isDue = true;
    this.#wakeup.wake();
  }

  #nextRoundMs(beganMs: number): number {
    if (this.#restedMs === undefined) return beganMs + ROUND_PERIOD_MS;
    const periodMs = this.#failures?.report === undefined ? ROUND_PERIOD_MS : FAILING_PERIOD_MS;
    return Math.max(beganMs + periodMs, this.#restedMs);
  }

  async #pauseUntil(dueMs: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    if (!this.#isDue) await this.#wakeup.waitAtMost(clock, dueMs - clock.nowMs(), signal);
  }

  async #awaitFence(signal: AbortSignal): Promise<void> {
    const { clock, fence } = this.#options;
    const endMs = clock.nowMs() + FENCE_WAIT_MS;
    const isFenced = (): boolean =>
      this.#replication.volumes.every(
        ({ leaseId }) => leaseId === undefined || fence.isInForce(leaseId),
      );
    while (!isFenced() && clock.nowMs() < endMs && !signal.aborted)
      await pause(clock, FENCE_POLL_MS, signal);
  }
}

function endedError(): UnavailableError {
  return new UnavailableError("the rounds to this receiver have ended");
}
