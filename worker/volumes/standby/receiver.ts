/**
 * Takes the rounds of the primaries that this node's stored assignments name.
 *
 * Invariants:
 * - A moment counts only after its snapshots, and then the ledger, are durable. Older snapshots are removed after that.
 * - The age of a moment counts from the arrival of the request that began its round.
 */
import type { Duplex } from "node:stream";

import { Wakeup } from "../../../shared/async/wakeup.js";
import { PermissionDeniedError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import { newId, type NodeId } from "../../../shared/model/ids.js";
import type { FirstTransfer, MomentVolume } from "../../../shared/model/standby/moment.js";
import type { Replication } from "../../../shared/model/standby/replication.js";
import type {
  BeginRequest,
  BeginResponse,
  CommitRequest,
  CommitResponse,
  OfferRequest,
  OfferResponse,
  PollRequest,
  PollResponse,
} from "../../../shared/model/standby/round-messages.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Random } from "../../../shared/ports/random.js";
import {
  assignedSet,
  checkMoment,
  checkNotTakenOver,
  checkVolume,
  isAssigned,
  isSameCopy,
} from "./core/admission.js";
import { ageMs, type HostTime } from "./core/age.js";
import { type FailureStreak, withFailure } from "./core/failure-streak.js";
import {
  isRenewal,
  type Ledger,
  snapshotOf,
  type StoredMoment,
  withMoment,
  withOrdered,
} from "./core/ledger.js";
import { IncomingTransfer } from "./incoming-transfer.js";
import type { LedgerStore } from "./ledger-store.js";
import type { SnapshotCatalog } from "./snapshot-catalog.js";

interface ReceiverOptions {
  /** The replications in which this node is the receiver. */
  readonly incoming: () => readonly Replication[];
  readonly ledger: LedgerStore;
  readonly catalog: SnapshotCatalog;
  readonly now: () => HostTime;
  /** Aborts when the node stops. */
  readonly stopping: AbortSignal;
  readonly onMoment: () => void;
  readonly clock: Clock;
  readonly random: Random;
}

interface OpenRound {
  readonly id: string;
  readonly primaryId: NodeId;
  readonly setName: string;
  readonly began: HostTime;
}

export class Receiver {
  /** Wakes after each new moment, and after each change of the assignments. */
  readonly changes = new Wakeup();
  readonly #options: ReceiverOptions;
  /** Each set has at most one. */
  #rounds: readonly OpenRound[] = [];
  /** The last transfer of each volume, by its key. It stays after its end, for the primary's last poll. */
  readonly #transfers = new Map<string, IncomingTransfer>();
  readonly #failures = new Map<string, FailureStreak>();
  readonly #lastCallsMs = new Map<NodeId, number>();
  readonly #lastPollsMs = new Map<NodeId, number>();

  constructor(options: ReceiverOptions) {
    this.#options = options;
  }

  /** The stored moments, without volumes whose snapshot the pool has lost. */
  get moments(): StoredMoment[] {
    const { catalog, ledger } = this.#options;
    return ledger.current.moments
      .map((moment) => ({
        ...moment,
        volumes: moment.volumes.filter((volume) => catalog.has(snapshotOf(volume))),
      }))
      .filter(({ volumes }) => volumes.length > 0);
  }

  get firstTransfers(): FirstTransfer[] {
    return [...this.#transfers.values()]
      .filter(({ offer }) => !this.#isInMoment(offer))
      .map(({ bytes, offer }) => ({ key: offer.key, bytes }));
  }

  errorOf(key: string): string | undefined {
    return this.#failures.get(key)?.report?.message;
  }

  /** The time since the primary's last call. */
  silenceMs(primaryId: NodeId): number {
    return this.#options.clock.nowMs() - (this.#lastCallsMs.get(primaryId) ?? -Infinity);
  }

  /** The time since the primary last asked about a transfer. */
  timeSincePollMs(primaryId: NodeId): number {
    return this.#options.clock.nowMs() - (this.#lastPollsMs.get(primaryId) ?? -Infinity);
  }

  async begin(primaryId: NodeId, { setName }: BeginRequest): Promise<BeginResponse> {
    const { catalog, now, random, stopping } = this.#options;
    const { volumes } = this.#admit(primaryId, setName);
    const round: OpenRound = { id: newId(random), primaryId, setName, began: now() };
    const isOther = (open: OpenRound): boolean =>
      open.primaryId !== primaryId || open.setName !== setName;
    this.#rounds = [...this.#rounds.filter(isOther), round];
    await this.#noting(volumes, catalog.refresh(stopping));
    return {
      roundId: round.id,
      volumes: volumes.map(({ copyId, key }) => ({
        key,
        copyId,
        snapshotIds: catalog.idsOf(key),
        isInMoment: this.#isInMoment({ key, copyId }),
      })),
    };
  }

  async offer(primaryId: NodeId, offer: OfferRequest): Promise<OfferResponse> {
    const { catalog, clock, incoming, random, stopping } = this.#options;
    checkVolume(incoming(), primaryId, offer);
    await catalog.refresh(stopping);
    stopping.throwIfAborted();
    checkVolume(incoming(), primaryId, offer);
    const earlier = this.#transfers.get(offer.key);
    earlier?.cancel("a later transfer of the volume has replaced this one");
    const id: string = newId(random);
    const after = earlier?.ended;
    const transfer = new IncomingTransfer({ id, primaryId, offer, after, catalog, clock });
    this.#transfers.set(offer.key, transfer);
    void transfer.ended.then((failure) => {
      // Rounds that fail after this volume must not pile up its snapshots.
      if (failure === undefined) catalog.prune([offer.key]);
      else if (this.#transfers.get(offer.key) === transfer) this.#noteFailure(offer.key, failure);
    });
    return { transferId: id };
  }

  /** Takes the connection of an offered snapshot, and closes any other. */
  accept(primaryId: NodeId, transferId: string, connection: Duplex): void {
    const transfer = this.#transferOf(primaryId, transferId);
    if (transfer === undefined) connection.destroy();
    else transfer.accept(connection);
  }

  async poll(primaryId: NodeId, { transferId }: PollRequest): Promise<PollResponse> {
    const transfer = this.#transferOf(primaryId, transferId);
    if (transfer === undefined)
      throw new PermissionDeniedError(`the receiver has no such transfer from node ${primaryId}`);
    const nowMs = this.#options.clock.nowMs();
    this.#lastCallsMs.set(primaryId, nowMs);
    this.#lastPollsMs.set(primaryId, nowMs);
    return await transfer.poll();
  }

  async commit(primaryId: NodeId, request: CommitRequest): Promise<CommitResponse> {
    const { catalog, ledger, now } = this.#options;
    const { isOrdered, volumes } = request;
    const { began } = this.#checkCommit(primaryId, request);
    const moment = { primaryId, volumes, began };
    const change = (before: Ledger): Ledger =>
      withMoment(isOrdered ? withOrdered(before, moment) : before, moment);
    using _pins = catalog.pin(volumes.map(snapshotOf));
    if (!isOrdered && isRenewal(ledger.current, moment)) ledger.note(change);
    else {
      const saving = ledger.save(change, () => this.#checkCommit(primaryId, request));
      await this.#noting(volumes, saving);
    }
    for (const { key } of volumes) this.#failures.delete(key);
    catalog.prune(volumes.map(({ key }) => key));
    this.changes.wake();
    this.#options.onMoment();
    return { ageMs: ageMs(began, now()) };
  }

  /** Ends what the assignments no longer name. */
  followAssignments(): void {
    const incoming = this.#options.incoming();
    for (const [key, transfer] of this.#transfers) {
      if (isAssigned(incoming, transfer.primaryId, transfer.offer)) continue;
      transfer.cancel(`the receiver no longer replicates volume ${key}`);
      this.#transfers.delete(key);
    }
    const keys = incoming.flatMap(({ volumes }) => volumes.map(({ key }) => key));
    for (const key of this.#failures.keys()) if (!keys.includes(key)) this.#failures.delete(key);
    this.#rounds = this.#rounds.filter(({ primaryId, setName }) =>
      incoming.some((set) => set.primaryId === primaryId && set.setName === setName),
    );
    this.changes.wake();
  }

  async close(): Promise<void> {
    const transfers = [...this.#transfers.values()];
    for (const transfer of transfers) transfer.cancel("the receiver's skepd stops");
    await Promise.all(transfers.map(({ ended }) => ended));
  }

  #admit(primaryId: NodeId, setName: string): Replication {
    const { clock, incoming, ledger, stopping } = this.#options;
    stopping.throwIfAborted();
    const set = assignedSet(incoming(), primaryId, setName);
    checkNotTakenOver(ledger.current, set.volumes);
    this.#lastCallsMs.set(primaryId, clock.nowMs());
    return set;
  }

  #checkCommit(primaryId: NodeId, { roundId, setName, volumes }: CommitRequest): OpenRound {
    checkMoment(this.#admit(primaryId, setName), volumes);
    const round = this.#rounds.find(
      (open) => open.id === roundId && open.primaryId === primaryId && open.setName === setName,
    );
    if (round === undefined)
      throw new UnavailableError("the receiver has restarted, or a later round has begun");
    const missing = volumes.find((volume) => !this.#options.catalog.has(snapshotOf(volume)));
    if (missing !== undefined)
      throw new UnavailableError(`the receiver lacks the snapshot of volume ${missing.key}`);
    return round;
  }

  #isInMoment(copy: Pick<MomentVolume, "copyId" | "key">): boolean {
    return this.moments.some(({ volumes }) => volumes.some((volume) => isSameCopy(volume, copy)));
  }

  #transferOf(primaryId: NodeId, id: string): IncomingTransfer | undefined {
    return [...this.#transfers.values()].find(
      (transfer) => transfer.id === id && transfer.primaryId === primaryId,
    );
  }

  async #noting(volumes: readonly { readonly key: string }[], work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (error) {
      for (const { key } of volumes) this.#noteFailure(key, error as Error);
      throw error;
    }
  }

  #noteFailure(key: string, { message }: Error): void {
    const nowMs = this.#options.clock.nowMs();
    this.#failures.set(key, withFailure(this.#failures.get(key), message, nowMs));
  }
}
