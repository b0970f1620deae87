/**
 * Follows the roots that the managers send: renews the certificate of this host if another root has
 * issued it, then trusts the root that the cluster trusts. Retries until done; newer roots replace
 * those in progress.
 */
import { pause } from "../../shared/async/signals.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import type { TrustedRoots } from "../../shared/model/trusted-roots.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import type { NodeIdentity, RequestRenewal } from "./identity.js";

export interface RootFollowerOptions {
  readonly identity: NodeIdentity;
  readonly requestRenewal: RequestRenewal;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** A follower may lag behind, or there may be no leader. */
const RETRY_MS = 500;

export class RootFollower {
  readonly #options: RootFollowerOptions;
  #wanted: TrustedRoots | undefined;
  readonly #wakeup = new Wakeup();

  constructor(options: RootFollowerOptions) {
    this.#options = options;
  }

  follow(roots: TrustedRoots): void {
    this.#wanted = roots;
    this.#wakeup.wake();
  }

  /** Runs until aborted; resolves once all work has ended. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, identity, logger } = this.#options;
    while (!signal.aborted) {
      const roots = this.#wanted;
      if (roots === undefined || identity.follows(roots)) {
        await this.#wakeup.wait(signal);
        continue;
      }
      try {
        await this.#apply(roots, signal);
      } catch (error) {
        if (error === signal.reason) return;
        logger.warn({ error }, "cannot follow the cluster's root certificate yet; retrying");
        await pause(clock, RETRY_MS, signal);
      }
    }
  }

  async #apply({ issuerPem, rootPem, spreadMs }: TrustedRoots, signal: AbortSignal): Promise<void> {
    const { clock, identity, logger, random, requestRenewal } = this.#options;
    if (!identity.isIssuedBy(issuerPem)) {
      await clock.sleep(random.below(Math.max(1, spreadMs)), signal);
      await identity.renew(requestRenewal);
      logger.info({}, "certificate renewed for a new root");
      if (!identity.isIssuedBy(issuerPem)) await clock.sleep(RETRY_MS, signal);
    }
    if (identity.rootPem === rootPem) return;
    await identity.trustRoot(rootPem);
    logger.info({}, "the new root certificate is trusted, and the former one is not");
  }
}
