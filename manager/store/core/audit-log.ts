/**
 * The audit log: the newest entries, replicated with the commands that they are about.
 *
 * Managers of release 0.1.0 skip it, so it is no part of the state's hash, and none of its
 * entries needs a newer format.
 */
import type { AuditEntry } from "../../../shared/model/audit-entry.js";

/**
 * This lasts for months in a cluster that people change by hand. An entry has 600 bytes at most,
 * and usually 150.
 */
export const CHANGES_KEPT = 5_000;
/**
 * Refused attempts, and what users did with containers, are kept apart: no number of them displaces
 * the changes.
 */
export const OTHERS_KEPT = 1_000;
/** These objects are part of the state, unlike the containers and images of hosts. */
const CLUSTER_OBJECTS: ReadonlySet<string> = new Set([
  "client-cert",
  "config",
  "network",
  "node",
  "registry",
  "secret",
  "service",
  "swarm",
  "volume",
]);
/**
 * Old entries are dropped in batches, because removing from the front of a list moves all others.
 */
const DROPPED_AT_ONCE = 100;

export class AuditLog {
  readonly #changes = new NewestEntries(CHANGES_KEPT);
  readonly #others = new NewestEntries(OTHERS_KEPT);
  #added = 0;

  add(entry: AuditEntry): void {
    const isChange = entry.outcome === "done" && CLUSTER_OBJECTS.has(entry.objectType);
    (isChange ? this.#changes : this.#others).add({ entry, number: this.#added++ });
  }

  /** Oldest first. */
  entries(): readonly AuditEntry[] {
    return [...this.#changes.all(), ...this.#others.all()]
      .sort((a, b) => a.number - b.number)
      .map(({ entry }) => entry);
  }
}

interface NumberedEntry {
  readonly entry: AuditEntry;
  /** Entries are numbered as they are added, because several may have the same time. */
  readonly number: number;
}

class NewestEntries {
  readonly #max: number;
  readonly #entries: NumberedEntry[] = [];

  constructor(max: number) {
    this.#max = max;
  }

  add(entry: NumberedEntry): void {
    this.#entries.push(entry);
    const excess = this.#entries.length - this.#max;
    if (excess >= DROPPED_AT_ONCE) this.#entries.splice(0, excess);
  }

  all(): readonly NumberedEntry[] {
    return this.#entries.slice(-this.#max);
  }
}
