/** One snapshot on its way into this host's pool. */
import type { Duplex } from "node:stream";

import { abortable, onAbort } from "../../../shared/async/signals.js";
import { Wakeup } from "../../../shared/async/wakeup.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { OfferRequest, PollResponse } from "../../../shared/model/standby/round-messages.js";
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import { UnusableParentError } from "../pool/snapshots.js";
import { MeteredConnection } from "./metered-connection.js";
import type { SnapshotCatalog } from "./snapshot-catalog.js";

const POLL_MS = SECOND_MS;
/** This is longer than a primary waits for the answer to a poll. */
const ABANDONED_AFTER_MS = 35 * SECOND_MS;

interface IncomingTransferOptions {
  readonly id: string;
  readonly primaryId: NodeId;
  readonly offer: OfferRequest;
  /** The earlier transfer of the volume, which must end first. */
  readonly after: Promise<unknown> | undefined;
  readonly catalog: SnapshotCatalog;
  readonly clock: Clock;
}

export class IncomingTransfer {
  readonly id: string;
  readonly primaryId: NodeId;
  readonly offer: OfferRequest;
  /** Resolves with the failure, if there is one. */
  readonly ended: Promise<Error | undefined>;
  readonly #clock: Clock;
  readonly #ending = new AbortController();
  readonly #wakeup = new Wakeup();
  #onConnection: (connection: MeteredConnection) => void = () => undefined;
  #connection: MeteredConnection | undefined;
  #outcome: "durable" | Error | undefined;
  #abandonment: Timer | undefined;

  constructor(options: IncomingTransferOptions) {
    this.id = options.id;
    this.primaryId = options.primaryId;
    this.offer = options.offer;
    this.#clock = options.clock;
    this.#expectPoll();
    this.ended = this.#receive(options).then(
      () => this.#end(undefined),
      (error: unknown) => this.#end(error as Error),
    );
  }

  get bytes(): number {
    return this.#connection?.receivedBytes ?? 0;
  }

  accept(connection: Duplex): void {
    if (this.#connection !== undefined || this.#ending.signal.aborted) {
      connection.destroy();
      return;
    }
    const metered = new MeteredConnection(connection);
    this.#connection = metered;
    onAbort(this.#ending.signal, () => metered.destroy());
    this.#onConnection(metered);
  }

  /** @throws why the transfer has failed */
  async poll(): Promise<PollResponse> {
    if (this.#outcome === undefined) {
      this.#expectPoll();
      await this.#wakeup.waitAtMost(this.#clock, POLL_MS);
    }
    const outcome = this.#outcome;
    const refusesParent = outcome instanceof UnusableParentError;
    if (outcome instanceof Error && !refusesParent) throw outcome;
    const awaitsBytes = this.#connection?.awaitsBytes ?? true;
    return { bytes: this.bytes, awaitsBytes, isDurable: outcome === "durable", refusesParent };
  }

  cancel(reason: string): void {
    this.#ending.abort(new UnavailableError(reason));
  }

  async #receive({ after, catalog, offer }: IncomingTransferOptions): Promise<void> {
    const { key, parentId, snapshotId } = offer;
    const { signal } = this.#ending;
    const snapshot = { key, id: snapshotId };
    const parent = parentId === undefined ? undefined : { key, id: parentId };
    using _pins = catalog.pin(parent ? [snapshot, parent] : [snapshot]);
    const connected = new Promise<MeteredConnection>((resolve) => (this.#onConnection = resolve));
    await after;
    const connection = await abortable(connected, signal);
    // The earlier transfer may have had the same snapshot, and have completed it.
    if (catalog.has(snapshot)) return;
    if (parent !== undefined && !catalog.has(parent))
      throw new UnusableParentError(`the receiver has lost a snapshot of volume ${key}`);
    await catalog.receive(snapshot, connection, signal);
  }

  #end(failure: Error | undefined): Error | undefined {
    this.#outcome = failure ?? "durable";
    this.#abandonment?.cancel();
    this.cancel("the transfer has ended");
    this.#wakeup.wake();
    return failure;
  }

  #expectPoll(): void {
    this.#abandonment?.cancel();
    this.#abandonment = this.#clock.after(ABANDONED_AFTER_MS, () =>
      this.cancel("the primary has fallen silent during a transfer"),
    );
  }
}
