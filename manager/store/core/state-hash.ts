/**
 * An incremental hash of the replicated state, equal on all managers at the same sequence number.
 * It is the sum of the hashes of all objects: a changed object is subtracted and added again.
 * Hashing is deferred until the hash is read or many objects are pending, because most objects
 * change several times in a row.
 */
import { HashSum } from "../../../shared/model/stable-hash.js";
import type { StoreEvent } from "./change.js";
import type { RequestOutcome } from "./request-history.js";

/**
 * Limit of pending objects: reading the hash then takes at most some 20 ms, and the previous
 * versions held for it some 10 MB.
 */
const PENDING_MAX = 8_192;

/** Objects hashed when the limit is exceeded: slightly more than a command usually adds. */
const HASHED_PER_OVERFLOW = 256;

const HASHED_TYPES = [
  "cluster",
  "node",
  "network",
  "service",
  "revision",
  "task",
  "attachment",
  "secret",
  "config",
  "registryCredential",
  "image",
  "backup",
  "record",
  "request",
] as const;
type HashedType = (typeof HASHED_TYPES)[number];

interface PendingObject {
  /** The version included in the sum; absent if none is. */
  readonly hashed: object | undefined;
  /** The current version; absent if the object was removed. */
  present: object | undefined;
}

export class StateHash {
  readonly #sum = new HashSum();
  /** The pending objects, by type and key, within a type in insertion order. */
  readonly #pending: Readonly<Record<HashedType, Map<string, PendingObject>>> = {
    cluster: new Map(),
    node: new Map(),
    network: new Map(),
    service: new Map(),
    revision: new Map(),
    task: new Map(),
    attachment: new Map(),
    secret: new Map(),
    config: new Map(),
    registryCredential: new Map(),
    image: new Map(),
    backup: new Map(),
    record: new Map(),
    request: new Map(),
  };

  update(events: readonly StoreEvent[]): void {
    for (const event of events) this.#change(event.type, keyOf(event), event.before, event.after);
    for (const type of HASHED_TYPES)
      while (this.#pending[type].size > PENDING_MAX) this.#hashPending(type, HASHED_PER_OVERFLOW);
  }

  updateRequest(added: RequestOutcome, forgotten: RequestOutcome | undefined): void {
    this.#change("request", added.requestId, undefined, added);
    if (forgotten !== undefined) this.#change("request", forgotten.requestId, forgotten, undefined);
  }

  /** 16 hexadecimal digits. */
  digest(): string {
    for (const type of HASHED_TYPES) this.#hashPending(type, this.#pending[type].size);
    return this.#sum.text();
  }

  #change(
    type: HashedType,
    key: string,
    before: object | undefined,
    after: object | undefined,
  ): void {
    const pending = this.#pending[type].get(key);
    if (pending === undefined) this.#pending[type].set(key, { hashed: before, present: after });
    else pending.present = after;
  }

  #hashPending(type: HashedType, count: number): void {
    let left = count;
    for (const [key, { hashed, present }] of this.#pending[type]) {
      if (left-- === 0) return;
      this.#pending[type].delete(key);
      if (hashed !== undefined) this.#sum.subtract(type, hashed);
      if (present !== undefined) this.#sum.add(type, present);
    }
  }
}

function keyOf(event: StoreEvent): string {
  if (event.type !== "revision") return (event.after ?? event.before)?.id ?? "";
  const revision = event.after ?? event.before;
  return `${revision?.serviceId ?? ""}/${revision?.number ?? 0}`;
}
