/**
 * The network state in the kernel of a simulated host, with the real monitor of encryption. As in
 * `HostNetwork`, a state is applied while it is written, and a process begins with the stored state.
 */
import { sendingKey } from "../../../shared/model/network-key.js";
import type { NodeNetworks } from "../../../shared/model/node-networks.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import { encryptedPeers } from "../../../worker/network/encryption/core/xfrm-state.js";
import { EncryptionMonitor } from "../../../worker/network/encryption/encryption-monitor.js";
import type { EspProbes } from "../../../worker/network/encryption/esp-probes.js";
import type { ProcessClock } from "./process-clock.js";
import type { SimCluster } from "./sim-cluster.js";
import type { SimWorker } from "./sim-worker.js";

/** Passes differ enough in their duration that some hosts are a stage behind the others. */
const PASS_MS_MAX = 600;

interface Daemon {
  readonly process: ProcessClock;
  readonly monitor: EncryptionMonitor;
  desired: NodeNetworks | undefined;
  isPassDue: boolean;
  /** The last states that have reached the kernel, and the disk. */
  programmed?: NodeNetworks;
  written?: NodeNetworks;
}

export class SimKernel {
  /** Outlives the process, and is lost with the power. */
  applied: NodeNetworks | undefined;
  /** The host's firewall drops incoming ESP. */
  blocksEsp = false;
  readonly #worker: SimWorker;
  readonly #cluster: SimCluster;
  readonly #random: Random;
  /** The number of decrypted packets, by the sender's address. */
  readonly #received = new Map<string, number>();
  #stored: NodeNetworks | undefined;
  #daemon: Daemon | undefined;

  constructor(worker: SimWorker, cluster: SimCluster) {
    this.#worker = worker;
    this.#cluster = cluster;
    this.#random = cluster.random.fork(`kernel of ${worker.name}`);
  }

  start(process: ProcessClock, logger: Logger, signal: AbortSignal): Promise<void> {
    const probes: EspProbes = {
      send: (_own, peers) => {
        this.#sendProbes(peers);
        return Promise.resolve();
      },
      countReceived: () => Promise.resolve(new Map(this.#received)),
    };
    const onChanged = (): void => this.#worker.engine.setEncryption(monitor.description);
    const monitor = new EncryptionMonitor({ probes, clock: process, logger, onChanged });
    onChanged();
    this.#daemon = { process, monitor, desired: this.#stored, isPassDue: false };
    this.#requestPass(this.#daemon);
    return monitor.run(signal);
  }

  /** Resolves once the state is on disk. */
  async update(state: NodeNetworks): Promise<void> {
    const daemon = this.#daemon!;
    daemon.desired = state;
    this.#requestPass(daemon);
    const { keys: _, ...withoutKeys } = state;
    await this.#worker.disk.write(daemon.process, () => void (this.#stored = withoutKeys));
    daemon.written = state;
    if (daemon.programmed === state) daemon.monitor.reportSteps(state);
  }

  losePower(): void {
    this.applied = undefined;
    this.#received.clear();
  }

  /** Whether this kernel has the key with which the other one sends. */
  canDecrypt(sender: SimKernel): boolean {
    const secret = sendingKey(sender.applied?.keys ?? [])?.secret;
    return this.applied?.keys?.some((key) => key.secret === secret) === true;
  }

  #requestPass(daemon: Daemon): void {
    if (daemon.isPassDue) return;
    daemon.isPassDue = true;
    daemon.process.after(this.#random.below(PASS_MS_MAX), () => {
      daemon.isPassDue = false;
      const { desired, monitor } = daemon;
      if (desired === undefined) return;
      // A state from the disk has no keys, and leaves those in the kernel alone.
      const keys = encryptedPeers(desired) && (desired.keys ?? this.applied?.keys);
      this.applied = { ...desired, ...(keys && { keys }) };
      daemon.programmed = desired;
      monitor.observe(desired);
      if (daemon.written === desired) monitor.reportSteps(desired);
    });
  }

  #sendProbes(peers: readonly string[]): void {
    const { network, workers } = this.#cluster;
    const own = this.applied?.underlay.address ?? "";
    for (const { kernel, name } of workers) {
      if (kernel?.applied === undefined || !peers.includes(kernel.applied.underlay.address))
        continue;
      if (kernel.blocksEsp || !network.isOpen(this.#worker.name, name)) continue;
      if (!kernel.canDecrypt(this) || !encryptedPeers(kernel.applied)?.includes(own)) continue;
      kernel.#received.set(own, (kernel.#received.get(own) ?? 0) + 1);
    }
  }
}
