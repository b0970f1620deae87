/**
 * The rounds of this host, as a primary and as a receiver. They follow the stored assignments, so they need no
 * manager. docs/design/standbys.md has the reasons.
 */
import { retry } from "../../../shared/async/retry.js";
import { runConcurrently } from "../../../shared/async/run-concurrently.js";
import { abortable } from "../../../shared/async/signals.js";
import { within } from "../../../shared/async/time-limit.js";
import { Wakeup } from "../../../shared/async/wakeup.js";
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import { FailedPreconditionError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import {
  asMomentOfClones,
  type NodeMoments,
  type ReceivedMoment,
} from "../../../shared/model/standby/moment.js";
import type { Replication } from "../../../shared/model/standby/replication.js";
import type { StandbyFigures } from "../../../shared/model/standby/standby-figures.js";
import type { ReplicationOrder, RoundOrder } from "../../../shared/model/standby/standby-orders.js";
import type { CopyProgress } from "../../../shared/model/volumes/volume-orders.js";
import type { Random } from "../../../shared/ports/random.js";
import { LEASE_END_MS } from "../../../shared/standby/lease-grantor.js";
import type { AssignedPool } from "../assigned-pool.js";
import type { Fence } from "../fence/fence.js";
import type { Snapshots } from "../pool/snapshots.js";
import { ageMs, type HostTime, inPresentBoot } from "./core/age.js";
import { type StoredMoment, withMoment, withoutExpired, withoutKey } from "./core/ledger.js";
import { type ReplicationReports, replicationReports } from "./core/reports.js";
import { type LedgerFiles, LedgerStore } from "./ledger-store.js";
import { Receiver } from "./receiver.js";
import { Senders, type SendersOptions } from "./senders.js";
import { SnapshotCatalog } from "./snapshot-catalog.js";
import { takeOver, type TakeOverParts } from "./take-over.js";

/** How soon the description shows that a standby is late. */
const CHECK_PERIOD_MS = 2 * SECOND_MS;
/** After a crash of `skepd`, an idle standby looks older by up to this time. */
const FLUSH_PERIOD_MS = 10 * SECOND_MS;
/** A silent renewer cannot close the fence, but its leases have ended after this time. */
const CLOSE_LIMIT_MS = LEASE_END_MS + SECOND_MS;
/** systemd kills a daemon that has not stopped after two minutes, and its router may have waited for a minute. */
const LAST_ROUND_LIMIT_MS = 15 * SECOND_MS;
/** The engine may start later than this daemon. */
const LIST_RETRY = { firstMs: SECOND_MS, limitMs: 5 * MINUTE_MS };

export interface HostRoundsOptions extends Omit<SendersOptions, "catalog" | "fence" | "ledger"> {
  readonly nodeId: NodeId;
  readonly assigned: Pick<AssignedPool, "current" | "onChange">;
  readonly snapshots: Snapshots;
  readonly files: LedgerFiles;
  readonly fence: Fence;
  readonly grantor: TakeOverParts["grantor"];
  /** The host's present boot, and its uptime when the constructor is called. */
  readonly boot: Omit<HostTime, "wallMs">;
  /** Called when `reports` has changed. */
  readonly onChange: () => void;
  readonly random: Random;
}

export class HostRounds {
  /** Answers the calls of primaries. */
  readonly receiver: Receiver;
  readonly #options: HostRoundsOptions;
  readonly #parts: TakeOverParts;
  readonly #senders: Senders;
  readonly #stopping = new AbortController();
  readonly #wakeup = new Wakeup();
  #reports: ReplicationReports | undefined;
  #isLoaded = false;

  constructor(options: HostRoundsOptions) {
    const { boot, clock, files, grantor, nodeId } = options;
    this.#options = options;
    const bootedMs = clock.nowMs() - boot.uptimeMs;
    const ledger = new LedgerStore(files);
    const parts = {
      ledger,
      catalog: new SnapshotCatalog({ ...options, ledger }),
      incoming: () => this.#replications.filter(({ receiverId }) => receiverId === nodeId),
      now: () => ({ ...boot, uptimeMs: clock.nowMs() - bootedMs, wallMs: clock.wallMs() }),
    };
    this.receiver = new Receiver({
      ...options,
      ...parts,
      stopping: this.#stopping.signal,
      onMoment: () => this.#report(),
    });
    this.#parts = { ...parts, receiver: this.receiver, grantor, clock };
    this.#senders = new Senders({ ...options, ...parts });
  }

  /** For `Description.Replications`. */
  get reports(): ReplicationReports | undefined {
    return this.#reports;
  }

  get figures(): StandbyFigures {
    const assigned = this.#parts.incoming().flatMap(({ volumes }) => volumes);
    const ages = this.receiver.moments.flatMap((moment) =>
      moment.volumes
        .filter(({ key }) => assigned.some((volume) => volume.key === key))
        .map(({ key }) => ({ key, ageMs: this.#received(moment).ageMs })),
    );
    return { ...this.#senders.counters, ages };
  }

  /** Reads the stored moments. Call it before the agent runs, so that its first description has them. */
  async load(): Promise<void> {
    const { ledger, now } = this.#parts;
    await ledger.load();
    if (ledger.current.moments.length > 0)
      ledger.note(({ kept, moments }) => ({
        kept,
        moments: moments.map((moment) => ({
          ...moment,
          began: inPresentBoot(moment.began, now()),
        })),
      }));
    this.#isLoaded = true;
    this.#report();
  }

  /** Must follow `load`. */
  async run(signal: AbortSignal): Promise<void> {
    const unsubscribe = this.#options.assigned.onChange(() => this.#follow());
    this.#follow();
    try {
      await runConcurrently(signal, [
        (until) => this.#parts.catalog.run(until),
        (until) => this.#listOnce(until),
        (until) => this.#maintain(until),
      ]);
    } finally {
      unsubscribe();
      this.#stopping.abort(new UnavailableError("the receiver's skepd stops"));
      await Promise.all([this.#senders.close(), this.receiver.close()]);
      await this.#flush();
    }
  }

  /** @returns the answer of the order, if it has one */
  async carryOut(
    order: ReplicationOrder,
    onProgress: (progress: CopyProgress) => void,
    signal: AbortSignal,
  ): Promise<NodeMoments | undefined> {
    switch (order.kind) {
      case "moments": {
        const moments = this.receiver.moments.map((moment) => this.#received(moment));
        return { moments, transfers: this.receiver.firstTransfers };
      }
      case "round": {
        // Nothing knows the size of a stream before its end.
        const onBytes = (bytes: number): void => onProgress({ bytes, totalBytes: 0 });
        const moment = await this.#senders.round(order, onBytes, signal);
        await this.#keepLastRound(order, moment);
        return { moments: [moment], transfers: [] };
      }
      case "take-over": {
        const moment = await takeOver(this.#parts, order, signal);
        return { moments: [this.#received(moment)], transfers: [] };
      }
      case "drop-snapshots":
        await this.#drop(order.key, signal);
        return undefined;
    }
  }

  /**
   * Cuts off the tasks of a host that shuts down, and then sends their last writes to the standbys. It never fails.
   * Only while `run` is active.
   */
  async beforeShutdown(): Promise<void> {
    const { clock, fence, logger, nodeId } = this.#options;
    if (!this.#replications.some(({ primaryId }) => primaryId === nodeId)) return;
    const context = { clock, signal: this.#stopping.signal };
    await within(context, CLOSE_LIMIT_MS, "closing the fence", ({ signal }) =>
      abortable(fence.close(), signal),
    ).catch((error: unknown) =>
      logger.warn({ error }, "cannot cut off the tasks before their last round"),
    );
    const errors = await within(context, LAST_ROUND_LIMIT_MS, "the last round", ({ signal }) =>
      this.#senders.roundToStandbys(signal),
    );
    for (const error of errors)
      logger.warn({ error }, "a standby lacks the last writes of this host");
  }

  get #replications(): readonly Replication[] {
    return this.#isLoaded ? (this.#options.assigned.current?.replications ?? []) : [];
  }

  #received({ began, volumes }: StoredMoment): ReceivedMoment {
    return { volumes, ageMs: ageMs(began, this.#parts.now()) };
  }

  #follow(): void {
    const { nodeId } = this.#options;
    this.#senders.follow(this.#replications.filter(({ primaryId }) => primaryId === nodeId));
    this.receiver.followAssignments();
    this.#wakeup.wake();
  }

  /** A failure must not end the move, because a full disk is a reason for one. */
  async #keepLastRound({ cloneIds, receiverId }: RoundOrder, sent: ReceivedMoment): Promise<void> {
    const { ledger, now } = this.#parts;
    const volumes = asMomentOfClones(sent.volumes, cloneIds);
    if (volumes.length === 0) return;
    const moment = { primaryId: receiverId, volumes, began: now() };
    await ledger
      .save((before) => withMoment(before, moment))
      .catch((error: unknown) =>
        this.#options.logger.warn({ error }, "cannot keep the last round"),
      );
    this.#report();
  }

  async #drop(key: string, signal: AbortSignal): Promise<void> {
    const { catalog, ledger } = this.#parts;
    const check = (): void => {
      if (this.#options.assigned.current === undefined)
        throw new UnavailableError("the node does not have its assignments yet");
      if (this.#replications.some(({ volumes }) => volumes.some((volume) => volume.key === key)))
        throw new FailedPreconditionError(`the node still replicates volume ${key}`);
    };
    await catalog.refresh(signal, "exact");
    await ledger.save((before) => withoutKey(before, key), check);
    check();
    await catalog.drop(key, signal);
    this.#report();
  }

  /** A host also reports the snapshots of volumes that it no longer replicates. */
  async #listOnce(signal: AbortSignal): Promise<void> {
    const { clock, logger, random } = this.#options;
    const onFailure = (error: unknown): void => logger.debug({ error }, "cannot list snapshots");
    const options = { ...LIST_RETRY, clock, random, onFailure };
    await retry(() => this.#parts.catalog.refresh(signal), options, signal).then(
      () => this.#wakeup.wake(),
      () => undefined, // it has been aborted
    );
  }

  /** A host without snapshots and replications sets no timer. */
  async #maintain(signal: AbortSignal): Promise<void> {
    const { catalog, clock, ledger } = this.#parts;
    let flushMs = clock.nowMs() + FLUSH_PERIOD_MS;
    while (!signal.aborted) {
      const { kept } = ledger.current;
      ledger.note((before) => withoutExpired(before, clock.wallMs()));
      if (ledger.current.kept !== kept) catalog.prune(kept.map(({ key }) => key));
      if (clock.nowMs() >= flushMs) {
        flushMs = clock.nowMs() + FLUSH_PERIOD_MS;
        void this.#flush();
      }
      this.#report();
      if (this.#reports === undefined) await this.#wakeup.wait(signal);
      else await this.#wakeup.waitAtMost(clock, CHECK_PERIOD_MS, signal);
    }
  }

  #flush(): Promise<void> {
    return this.#parts.ledger
      .flush()
      .catch((error: unknown) => this.#options.logger.debug({ error }, "cannot store the ages"));
  }

  #report(): void {
    const { catalog, now } = this.#parts;
    const reports = replicationReports({
      assignedKeys: this.#replications.flatMap(({ volumes }) => volumes.map(({ key }) => key)),
      keysWithSnapshots: catalog.all.map(({ key }) => key),
      moments: this.receiver.moments,
      errorOf: (key) => this.#senders.errorOf(key) ?? this.receiver.errorOf(key),
      now: now(),
    });
    if (JSON.stringify(reports) === JSON.stringify(this.#reports)) return;
    this.#reports = reports;
    this.#options.onChange();
  }
}
