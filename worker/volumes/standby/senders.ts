/** Runs a sender for each replication in which this node is the primary, and gives them the leader's orders. */
import { Limiter } from "../../../shared/async/limiter.js";
import { within } from "../../../shared/async/time-limit.js";
import { Wakeup } from "../../../shared/async/wakeup.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { ReceivedMoment } from "../../../shared/model/standby/moment.js";
import type { Replication } from "../../../shared/model/standby/replication.js";
import type { RoundOrder } from "../../../shared/model/standby/standby-orders.js";
import type { VolumeHolds } from "../volume-holds.js";
import type { VolumeUsers } from "../volume-users.js";
import type { Dial } from "./round-link.js";
import { Sender, type SenderOptions } from "./sender.js";

/** More would only share the same disks and the same link. */
const FIRST_TRANSFERS_PER_RECEIVER = 2;
/** The leader stores a replication before it orders a round. */
const ASSIGNMENT_LIMIT_MS = 10 * SECOND_MS;

export interface SendersOptions extends Omit<
  SenderOptions,
  "counters" | "firstTransfers" | "link"
> {
  readonly dial: Dial;
  readonly holds: Pick<VolumeHolds, "heldNames" | "signalOf">;
  readonly users: Pick<VolumeUsers, "whileIdle">;
}

interface Running {
  readonly sender: Sender;
  readonly stop: AbortController;
}

export class Senders {
  readonly counters = { sentBytes: 0, failedRounds: 0 };
  readonly #options: SendersOptions;
  readonly #running = new Set<Running>();
  readonly #loops = new Set<Promise<void>>();
  readonly #firstTransfers = new Map<NodeId, Limiter>();
  readonly #changes = new Wakeup();

  constructor(options: SendersOptions) {
    this.#options = options;
  }

  follow(outgoing: readonly Replication[]): void {
    const added = new Set(outgoing);
    for (const running of this.#running) {
      const same = outgoing.find((set) => isSameLink(set, running.sender.replication));
      if (same === undefined) {
        running.stop.abort(new UnavailableError("the replication has ended"));
        this.#running.delete(running);
      } else {
        running.sender.follow(same);
        added.delete(same);
      }
    }
    for (const receiverId of this.#firstTransfers.keys())
      if (!outgoing.some((set) => set.receiverId === receiverId))
        this.#firstTransfers.delete(receiverId);
    for (const replication of added) this.#start(replication);
    this.#changes.wake();
  }

  async close(): Promise<void> {
    this.follow([]);
    await Promise.all(this.#loops);
  }

  errorOf(key: string): string | undefined {
    return this.#senders.map((sender) => sender.errorOf(key)).find((error) => error !== undefined);
  }

  /** Completes a round to each standby. @returns the errors of those that have failed */
  async roundToStandbys(signal: AbortSignal): Promise<unknown[]> {
    const rounds = this.#senders
      .filter(({ replication }) => replication.volumes.some(({ leaseId }) => leaseId !== undefined))
      .map((sender) => sender.round({ keys: [] }, signal));
    const results = await Promise.allSettled(rounds);
    return results
      .filter((result) => result.status === "rejected")
      .map(({ reason }) => reason as unknown);
  }

  async round(
    { holdId, keys, receiverId }: RoundOrder,
    onProgress: (bytes: number) => void,
    signal: AbortSignal,
  ): Promise<ReceivedMoment> {
    if (keys.length === 0) throw new InvalidArgumentError("a round needs a volume");
    const { clock, holds } = this.#options;
    const title = "the arrival of the replication";
    const sender = await within({ clock, signal }, ASSIGNMENT_LIMIT_MS, title, (limited) =>
      this.#awaitSender(receiverId, keys, limited.signal),
    );
    const round = (until: AbortSignal): Promise<ReceivedMoment> =>
      sender.round({ keys, onProgress }, until);
    if (holdId === undefined) return await round(signal);
    const held = AbortSignal.any([signal, holds.signalOf(holdId)]);
    const { volumes } = sender.replication;
    const names = volumes.filter(({ key }) => keys.includes(key)).map(({ name }) => name);
    const free = names.find((name) => !holds.heldNames().includes(name));
    if (free !== undefined) throw new FailedPreconditionError(`volume ${free} has no hold`);
    return await this.#whileIdle(names, round, held);
  }

  get #senders(): Sender[] {
    return [...this.#running].map(({ sender }) => sender);
  }

  #start(replication: Replication): void {
    const { dial, logger } = this.#options;
    const { receiverId, setName } = replication;
    const firstTransfers =
      this.#firstTransfers.get(receiverId) ?? new Limiter(FIRST_TRANSFERS_PER_RECEIVER);
    this.#firstTransfers.set(receiverId, firstTransfers);
    const sender = new Sender(replication, {
      ...this.#options,
      link: dial(replication),
      firstTransfers,
      counters: this.counters,
      logger: logger.child({ set: setName, receiver: receiverId }),
    });
    const stop = new AbortController();
    this.#running.add({ sender, stop });
    const loop = sender.run(stop.signal).finally(() => this.#loops.delete(loop));
    this.#loops.add(loop);
  }

  async #awaitSender(
    receiverId: NodeId,
    keys: readonly string[],
    signal: AbortSignal,
  ): Promise<Sender> {
    for (;;) {
      const sender = this.#senders.find(
        ({ replication }) =>
          replication.receiverId === receiverId &&
          keys.every((key) => replication.volumes.some((volume) => volume.key === key)),
      );
      if (sender !== undefined) return sender;
      await this.#changes.wait(signal);
      signal.throwIfAborted();
    }
  }

  /** A stopped container of a user is refused too, because it would prevent the removal of the original. */
  async #whileIdle(
    [name, ...others]: readonly string[],
    round: (signal: AbortSignal) => Promise<ReceivedMoment>,
    signal: AbortSignal,
  ): Promise<ReceivedMoment> {
    if (name === undefined) return await round(signal);
    const work = (idle: AbortSignal): Promise<ReceivedMoment> =>
      this.#whileIdle(others, round, idle);
    return await this.#options.users.whileIdle(name, "refuse", work, signal);
  }
}

function isSameLink(a: Replication, b: Replication): boolean {
  return a.receiverId === b.receiverId && a.setName === b.setName && a.address === b.address;
}
