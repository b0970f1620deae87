/**
 * Knows the snapshots of this host without asking the pool in each round, and removes those that nothing needs.
 *
 * Invariants:
 * - A snapshot stays while the ledger needs it, while it is pinned, and while it is the newest of its volume.
 * - A snapshot whose removal has begun is no longer listed, so no round chooses it as a parent.
 * - A snapshot that is being received is not listed, because the pool shows it before its name is durable.
 * - Only the volumes that `prune` names lose snapshots. After a power cut the ledger of a primary is behind, and
 *   does not know which snapshots the standby has.
 */
import type { Duplex } from "node:stream";

import { Wakeup } from "../../../shared/async/wakeup.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { assert } from "../../../shared/errors/assert.js";
import { newId } from "../../../shared/model/ids.js";
import type { MomentVolume, SnapshotName } from "../../../shared/model/standby/moment.js";
import type { AcceptedVolume } from "../../../shared/model/standby/round-messages.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import type { FreezeListener, Snapshots, WantedSnapshot } from "../pool/snapshots.js";
import { neededSnapshots } from "./core/ledger.js";
import type { LedgerStore } from "./ledger-store.js";

/** An idle standby whose pool is lost stops to renew its age after this time. */
const LIST_VALID_MS = 30 * SECOND_MS;

interface SnapshotCatalogOptions {
  readonly snapshots: Snapshots;
  readonly ledger: Pick<LedgerStore, "current">;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Snapshots that are in use. The owner adds to the list. */
export type Pins = SnapshotName[] & Disposable;

type Change = (snapshots: readonly SnapshotName[]) => readonly SnapshotName[];

export class SnapshotCatalog {
  readonly #options: SnapshotCatalogOptions;
  readonly #pins = new Set<readonly SnapshotName[]>();
  readonly #removing = new Set<SnapshotName>();
  readonly #arriving = new Set<SnapshotName>();
  /** For each open question to the pool, the changes that its answer may lack. */
  readonly #listings = new Set<Change[]>();
  /** By key, the snapshot that this process has taken or received last. */
  readonly #latest = new Map<string, { readonly id: string; readonly takenOf?: string }>();
  readonly #toPrune = new Set<string>();
  readonly #wakeup = new Wakeup();
  /** The oldest is first. */
  #listed: readonly SnapshotName[] | undefined;
  #validUntilMs = -Infinity;

  constructor(options: SnapshotCatalogOptions) {
    this.#options = options;
  }

  /** Until the pool has answered, these are the snapshots that the ledger names. */
  get all(): readonly SnapshotName[] {
    return this.#listed ?? neededSnapshots(this.#options.ledger.current);
  }

  /** The oldest is first. */
  idsOf(key: string): string[] {
    return this.all.filter((snapshot) => snapshot.key === key).map(({ id }) => id);
  }

  /** The newest snapshot that a receiver has too. */
  newestOf({ key, snapshotIds }: AcceptedVolume): SnapshotName | undefined {
    return this.all.findLast(
      (snapshot) => snapshot.key === key && snapshotIds.includes(snapshot.id),
    );
  }

  has(snapshot: SnapshotName): boolean {
    return includes(this.all, snapshot);
  }

  /** Asks the pool, unless its last answer is recent and nothing has failed since. */
  async refresh(signal: AbortSignal, need: "recent" | "exact" = "recent"): Promise<void> {
    const { clock, snapshots } = this.#options;
    if (need === "recent" && clock.nowMs() < this.#validUntilMs) return;
    const changes = [without([...this.#removing])];
    this.#listings.add(changes);
    const listed = await snapshots.list(signal).finally(() => this.#listings.delete(changes));
    const unfinished = [...this.#arriving].filter((snapshot) => !this.has(snapshot));
    this.#listed = changes.reduce((all, change) => change(all), without(unfinished)(listed));
    this.#validUntilMs = clock.nowMs() + LIST_VALID_MS;
  }

  pin(snapshots: readonly SnapshotName[] = []): Pins {
    const pins = [...snapshots];
    this.#pins.add(pins);
    return Object.assign(pins, { [Symbol.dispose]: () => void this.#pins.delete(pins) });
  }

  /** Takes one moment of the copies. @returns the id of a snapshot for each, which `pins` keeps */
  async take<Copy extends Pick<MomentVolume, "copyId" | "key">>(
    copies: readonly Copy[],
    pins: Pins,
    signal: AbortSignal,
    onFreeze?: FreezeListener,
  ): Promise<{ readonly copy: Copy; readonly id: string }[]> {
    const wanted = copies.map(({ copyId, key }) => this.#wanted(key, copyId));
    for (const { key, newId: id, previousId } of wanted)
      pins.push({ key, id }, { key, id: previousId ?? id });
    const taken = await this.#watched(this.#options.snapshots.take(wanted, signal, onFreeze));
    return copies.map((copy, index) => {
      const snapshot = taken[index];
      assert(snapshot?.key === copy.key, "the pool takes a snapshot of each copy, in their order");
      this.#add(snapshot, copy.copyId);
      return { copy, id: snapshot.id };
    });
  }

  send(
    snapshot: SnapshotName,
    parentId: string | undefined,
    to: Duplex,
    signal: AbortSignal,
  ): Promise<void> {
    return this.#watched(this.#options.snapshots.send(snapshot, parentId, to, signal));
  }

  async receive(snapshot: SnapshotName, from: Duplex, signal: AbortSignal): Promise<void> {
    using _pinned = this.pin([snapshot]);
    this.#arriving.add(snapshot);
    try {
      await this.#watched(this.#options.snapshots.receive(snapshot, from, signal));
      this.#add(snapshot);
    } finally {
      this.#arriving.delete(snapshot);
    }
  }

  /** Removes all snapshots of a volume, also its last one. */
  drop(key: string, signal: AbortSignal): Promise<void> {
    this.#latest.delete(key);
    const snapshots = this.all.filter((snapshot) => snapshot.key === key);
    return this.#remove(snapshots, signal);
  }

  /** Has `run` remove the snapshots of these volumes that nothing needs. No round waits for that. */
  prune(keys: readonly string[]): void {
    for (const key of keys) this.#toPrune.add(key);
    this.#wakeup.wake();
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const unneeded = [...this.#toPrune].flatMap((key) => this.#unneeded(key));
      this.#toPrune.clear();
      if (unneeded.length === 0) await this.#wakeup.wait(signal);
      else
        await this.#remove(unneeded, signal).catch((error: unknown) => {
          if (!signal.aborted) this.#options.logger.warn({ error }, "cannot remove old snapshots");
        });
    }
  }

  #wanted(key: string, copyId: string): WantedSnapshot {
    const latest = this.#latest.get(key);
    const isUsable = latest?.takenOf === copyId && this.has({ key, id: latest.id });
    const id: string = newId(this.#options.random);
    return { key, copyId, newId: id, ...(isUsable && { previousId: latest.id }) };
  }

  #add(snapshot: SnapshotName, takenOf?: string): void {
    this.#latest.set(snapshot.key, { id: snapshot.id, ...(takenOf !== undefined && { takenOf }) });
    this.#change((all) => (includes(all, snapshot) ? all : [...all, snapshot]));
  }

  #change(change: Change): void {
    this.#listed = change(this.all);
    for (const changes of this.#listings) changes.push(change);
  }

  #unneeded(key: string): SnapshotName[] {
    if (this.#listed === undefined) return [];
    const needed = [...neededSnapshots(this.#options.ledger.current), ...[...this.#pins].flat()];
    return this.all
      .filter((snapshot) => snapshot.key === key)
      .slice(0, -1)
      .filter((snapshot) => snapshot.id !== this.#latest.get(key)?.id)
      .filter((snapshot) => !includes(needed, snapshot));
  }

  async #remove(snapshots: readonly SnapshotName[], signal: AbortSignal): Promise<void> {
    this.#change(without(snapshots));
    for (const snapshot of snapshots) this.#removing.add(snapshot);
    try {
      await this.#watched(this.#options.snapshots.remove(snapshots, signal));
    } finally {
      for (const snapshot of snapshots) this.#removing.delete(snapshot);
    }
  }

  /** After a failure the pool may have other snapshots than the list says. */
  async #watched<T>(work: Promise<T>): Promise<T> {
    try {
      return await work;
    } catch (error) {
      this.#validUntilMs = -Infinity;
      throw error;
    }
  }
}

function without(gone: readonly SnapshotName[]): Change {
  return (all) => all.filter((snapshot) => !includes(gone, snapshot));
}

function includes(snapshots: readonly SnapshotName[], { id, key }: SnapshotName): boolean {
  return snapshots.some((snapshot) => snapshot.id === id && snapshot.key === key);
}
