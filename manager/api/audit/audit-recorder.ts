/**
 * Records what changes no object of the state: refused attempts, and what users do with containers
 * and hosts. Entries are collected for a second, equal ones are counted, and the rest is dropped, so
 * that no client can keep the managers busy by being refused.
 */
import {
  ClusterError,
  NoLeaderError,
  NotAManagerError,
} from "../../../shared/errors/cluster-error.js";
import type { AuditEntry } from "../../../shared/model/audit-entry.js";
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { ApiHost } from "../api-host.js";
import type { ObservedRequest } from "./core/observed-requests.js";

const COLLECTED_FOR_MS = 1_000;
/** This is far more than people and their programs reach in a second. */
const ENTRIES_MAX = 20;
const FORWARD_TIMEOUT_MS = 5_000;

export interface AuditRecorderOptions {
  readonly host: Pick<ApiHost, "manager">;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class AuditRecorder {
  readonly #options: AuditRecorderOptions;
  readonly #collected = new Map<string, Omit<AuditEntry, "atMs">>();
  #timer: Timer | undefined;

  constructor(options: AuditRecorderOptions) {
    this.#options = options;
  }

  add(entry: ObservedRequest): void {
    const key = JSON.stringify(entry);
    const { attempts = 0 } = this.#collected.get(key) ?? {};
    if (attempts === 0 && this.#collected.size >= ENTRIES_MAX) return;
    this.#collected.set(key, { ...entry, attempts: attempts + 1 });
    this.#timer ??= this.#options.clock.after(COLLECTED_FOR_MS, () => void this.#write());
  }

  close(): void {
    this.#timer?.cancel();
  }

  async #write(): Promise<void> {
    this.#timer = undefined;
    const entries = [...this.#collected.values()];
    this.#collected.clear();
    try {
      await this.#record(entries);
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      const { logger } = this.#options;
      if (error instanceof NotAManagerError)
        logger.info({ entries }, "audited requests on a host without an audit log");
      else logger.warn({ error, entries }, "entries are missing from the audit log");
    }
  }

  /** @throws NotAManagerError, NoLeaderError, OutcomeUnknownError */
  async #record(entries: readonly Omit<AuditEntry, "atMs">[]): Promise<void> {
    const manager = this.#options.host.manager();
    try {
      await manager.writer.update((tx) => {
        for (const entry of entries) tx.record(entry);
      });
    } catch (error) {
      if (!(error instanceof NoLeaderError)) throw error;
      const headers = { "content-type": "application/json" };
      const body = JSON.stringify(entries);
      const request = { method: "POST", url: "/skep/v1/audit", headers, body };
      await manager.forward(request, FORWARD_TIMEOUT_MS);
    }
  }
}
