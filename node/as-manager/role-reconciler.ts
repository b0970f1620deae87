/**
 * Reconciles the role of this node with the one that the managers assigned: starts or stops the
 * local manager and renews the certificate. Retries until done; a newer role replaces the one in
 * progress.
 */
import { pause } from "../../shared/async/signals.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import type { NodeRole } from "../../shared/model/node.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";

export interface RoleReconcilerOptions {
  /** The role that this host currently performs. */
  readonly currentRole: () => NodeRole;
  /** The role in the current certificate. */
  readonly certifiedRole: () => NodeRole;
  /** Obtains a certificate with the assigned role. */
  readonly renew: () => Promise<void>;
  readonly promote: () => Promise<void>;
  readonly demote: () => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A follower may lag behind, or there may be no leader. */
const RETRY_MS = 500;

export class RoleReconciler {
  readonly #options: RoleReconcilerOptions;
  #desired: NodeRole | undefined;
  readonly #wakeup = new Wakeup();

  constructor(options: RoleReconcilerOptions) {
    this.#options = options;
  }

  setDesiredRole(role: NodeRole): void {
    this.#desired = role;
    this.#wakeup.wake();
  }

  /** Runs until aborted; resolves once all work has ended. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    while (!signal.aborted) {
      const role = this.#desired;
      if (role === undefined || this.#hasRole(role)) {
        await this.#wakeup.wait(signal);
        continue;
      }
      try {
        await this.#become(role);
        logger.info({ role }, "role changed");
      } catch (error) {
        logger.warn({ role, error }, "role change failed; retrying");
        await pause(clock, RETRY_MS, signal);
      }
    }
  }

  #hasRole(role: NodeRole): boolean {
    return this.#options.currentRole() === role && this.#options.certifiedRole() === role;
  }

  async #become(role: NodeRole): Promise<void> {
    const { certifiedRole, demote, currentRole, promote, renew } = this.#options;
    if (role === "worker") {
      if (currentRole() === "manager") await demote();
      if (certifiedRole() === "manager") await renew();
      return;
    }
    if (certifiedRole() === "worker") await renew();
    if (certifiedRole() === "manager" && currentRole() === "worker") await promote();
  }
}
