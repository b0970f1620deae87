/**
 * Tells the managers which step of each switch this host has applied, and from which peers no
 * encrypted packets arrive. Every host sends its peers a probe, so silence means that ESP is blocked.
 */
import { isDeepStrictEqual } from "node:util";

import { Wakeup } from "../../../shared/async/wakeup.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type { EncryptionDescription } from "../../../shared/docker-api/node-spec.js";
import type { NodeNetworks, Underlay } from "../../../shared/model/node-networks.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import {
  type HeardPeers,
  PROBE_PERIOD_MS,
  unheardPeers,
  withCounters,
  withPeers,
} from "./core/heard-peers.js";
import { encryptedPeers } from "./core/xfrm-state.js";
import type { EspProbes } from "./esp-probes.js";

/** A command waits for the switch. */
const SWITCH_PROBE_PERIOD_MS = SECOND_MS / 2;

export interface EncryptionMonitorOptions {
  readonly probes: EspProbes;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onChanged: () => void;
}

export class EncryptionMonitor {
  readonly #options: EncryptionMonitorOptions;
  readonly #wakeup = new Wakeup();
  #underlay: Underlay | undefined;
  #peers: HeardPeers = new Map();
  #steps: Record<string, string> = {};
  #description: EncryptionDescription = {};

  constructor(options: EncryptionMonitorOptions) {
    this.#options = options;
  }

  get description(): EncryptionDescription {
    return this.#description;
  }

  /** @param applied is in the kernel */
  observe(applied: NodeNetworks): void {
    const peers = encryptedPeers(applied) ?? [];
    this.#underlay = applied.underlay;
    this.#peers = withPeers(this.#peers, peers, this.#options.clock.nowMs());
    this.#describe();
  }

  /**
   * Reports the steps of a state that has been observed.
   * @param stored is also on disk. Otherwise a restart could undo a step on which other hosts rely.
   */
  reportSteps(stored: NodeNetworks): void {
    const steps: Record<string, string> = {};
    for (const { networkId, switchStep } of stored.networks)
      if (switchStep !== undefined) steps[networkId] = switchStep;
    if (!isDeepStrictEqual(steps, this.#steps)) this.#wakeup.wake();
    this.#steps = steps;
    this.#describe();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    while (!signal.aborted) {
      await this.#check().catch((error: unknown) => {
        logger.warn({ error }, "cannot test the encrypted paths to other hosts");
      });
      const periodMs = this.#isSwitching() ? SWITCH_PROBE_PERIOD_MS : PROBE_PERIOD_MS;
      await this.#wakeup.waitAtMost(clock, periodMs, signal);
    }
  }

  #isSwitching(): boolean {
    return Object.keys(this.#steps).length > 0;
  }

  async #check(): Promise<void> {
    const { clock, probes } = this.#options;
    const underlay = this.#underlay;
    if (underlay === undefined || this.#peers.size === 0) return;
    const received = await probes.countReceived(underlay);
    this.#peers = withCounters(this.#peers, received, clock.nowMs());
    this.#describe();
    await probes.send(underlay, [...this.#peers.keys()]);
  }

  #describe(): void {
    const { clock, onChanged } = this.#options;
    const situation = this.#isSwitching() ? "switch" : "steady";
    const unheard = unheardPeers(this.#peers, clock.nowMs(), situation);
    const description = {
      ...(this.#isSwitching() && { Steps: this.#steps }),
      ...(unheard.length > 0 && { Unheard: unheard }),
    };
    if (isDeepStrictEqual(description, this.#description)) return;
    this.#description = description;
    onChanged();
  }
}
