/**
 * The engine of this host, and whether it has networks. `--engine auto` is decided again whenever
 * the host enters a cluster, because Docker may be installed or started after skepd.
 */
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import {
  type NetworkCapability,
  unavailable,
} from "../../worker/network/core/network-capability.js";
import { type HostNetworkLock, lockHostNetwork } from "../../worker/network/host-network-lock.js";
import { probeNetwork } from "../../worker/network/probe/capability.js";
import { type EngineKind, readNodeSettings } from "../data-folder/node-settings.js";
import { chooseEngine, type EngineChoice } from "./choose-engine.js";

/** `auto`: where the kernel supports them; `off`: skepd changes no network configuration. */
export const NETWORK_CHOICES = ["auto", "off"] as const;
export type NetworkChoice = (typeof NETWORK_CHOICES)[number];

export interface EngineSelectionOptions {
  readonly clock: Clock;
  readonly dataDir: string;
  readonly engineSocket: string;
  readonly logger: Logger;
  readonly programPath: string;
  readonly engine: EngineChoice;
  readonly networks: NetworkChoice;
}

export interface SelectedEngine {
  readonly engine: EngineKind;
  readonly network: NetworkCapability;
}

const NETWORKS_IN_USE = "another skepd on this host manages its networks";

export class EngineSelection {
  readonly #options: EngineSelectionOptions;
  #claim: HostNetworkLock | undefined;
  #selected: SelectedEngine | undefined;

  constructor(options: EngineSelectionOptions) {
    this.#options = options;
  }

  get kind(): EngineKind | undefined {
    return this.#selected?.engine;
  }

  /**
   * Selects the engine when the daemon starts. A node in a cluster keeps its engine unless the user
   * selects another: after a reboot Docker may start later than skepd.
   * @throws FailedPreconditionError where `docker` was requested and does not respond.
   */
  async selectAtStart(): Promise<SelectedEngine> {
    const { dataDir, engine: choice } = this.#options;
    const known = choice === "auto" ? await readNodeSettings(dataDir) : undefined;
    return await this.#select(known?.engine ?? (await this.#choose()));
  }

  /** Selects the engine for a host that enters a cluster. */
  async selectAtEntry(): Promise<SelectedEngine> {
    if (this.#selected?.engine === "docker") return this.#selected;
    return await this.#select(await this.#choose());
  }

  release(): void {
    this.#claim?.release();
  }

  #choose(): Promise<EngineKind> {
    const { clock, engine: choice, engineSocket } = this.#options;
    return chooseEngine(choice, engineSocket, clock);
  }

  async #select(engine: EngineKind): Promise<SelectedEngine> {
    if (this.#selected?.engine === engine) return this.#selected;
    this.#options.logger.info({ engine }, "engine selected");
    this.#selected = { engine, network: await this.#networkOf(engine) };
    return this.#selected;
  }

  /** The process engine has no networks, whatever the kernel supports. */
  async #networkOf(engine: EngineKind): Promise<NetworkCapability> {
    const { logger, networks, programPath } = this.#options;
    if (engine === "process") return unavailable("tasks are plain processes");
    if (networks === "off") return unavailable("skepd was started with --networks off");
    this.#claim ??= await lockHostNetwork();
    const network =
      this.#claim === undefined ? unavailable(NETWORKS_IN_USE) : await probeNetwork(programPath);
    if (network.kind === "unavailable") {
      const { reason } = network;
      logger.warn({ reason }, "no overlay networks and no ingress on this host");
    } else if (network.encryptionProblem !== undefined) {
      const { encryptionProblem: reason } = network;
      logger.info({ reason }, "no encrypted networks on this host");
    }
    return network;
  }
}
