/** Finds out whether this host's router is cut off. It sends no probe while the cluster works. */
import { pause } from "../../shared/async/signals.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import type { NodeId } from "../../shared/model/ids.js";
import type { OverlayNetwork, Peer } from "../../shared/model/node-networks.js";
import type { Clock } from "../../shared/ports/clock.js";
import { type HostPort, parseHostPort } from "../../shared/rpc/host-port.js";
import type { Responsiveness } from "../agent/session.js";
import { GATEWAY_PORT } from "../network/dns/core/dns-state.js";
import { judgePartition, peersToProbe } from "./core/partition.js";

export interface PartitionWatchOptions {
  readonly nodeId: NodeId;
  readonly networks: () => readonly Pick<OverlayNetwork, "endpoints" | "peers">[];
  /** Returns the `host:port` of each manager. */
  readonly managers: () => readonly string[];
  readonly isManager: () => boolean;
  /**
   * The cluster's port on this host. A peer that uses another port refuses the connection, which
   * also shows that it is reachable.
   */
  readonly probePort: number;
  /** See `probeHost`. */
  readonly probe: (addresses: readonly HostPort[]) => Promise<boolean>;
  readonly hasRouter: () => boolean;
  /** Called after each check, with the reason if the router is cut off. */
  readonly onVerdict: (reason: string | undefined) => void;
  readonly clock: Clock;
}

const PAUSE_MS = 500;

export class PartitionWatch {
  readonly #options: PartitionWatchOptions;
  readonly #wakeup = new Wakeup();
  #leader: Responsiveness = "silent";
  #isDue = false;

  constructor(options: PartitionWatchOptions) {
    this.#options = options;
  }

  setLeader(leader: Responsiveness): void {
    this.#leader = leader;
    this.#wakeup.wake();
  }

  /** Checks even though the leader answers. A single manager is still its own leader when it is cut off. */
  check(): void {
    this.#isDue = true;
    this.#wakeup.wake();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, hasRouter, onVerdict } = this.#options;
    let reason: string | undefined;
    while (!signal.aborted) {
      const needsCheck = this.#isDue || this.#leader === "silent" || reason !== undefined;
      if (!needsCheck || !hasRouter()) {
        await this.#wakeup.wait(signal);
        continue;
      }
      this.#isDue = false;
      reason = await this.#judge();
      onVerdict(reason);
      await pause(clock, PAUSE_MS, signal);
    }
  }

  /** A peer must miss two probes. Managers are asked only if it matters, since an election keeps them busy. */
  async #judge(): Promise<string | undefined> {
    const { isManager, nodeId, probe } = this.#options;
    const networks = this.#options.networks();
    const peers = peersToProbe(nodeId, networks);
    const down = networks.flatMap((network) => network.peers).filter(({ node }) => node === "down");
    const managers = this.#options.managers().filter((at) => !down.some((peer) => isAt(peer, at)));
    const workers = peers.filter((peer) => !managers.some((at) => isAt(peer, at)));
    const ownManagers = isManager() ? 1 : 0;
    const judge = (lost: ReadonlySet<NodeId>, reachedManagers: number): string | undefined => {
      const lostWorkers = workers.filter((peer) => lost.has(peer.nodeId)).length;
      const counts = {
        managers: { reached: reachedManagers, lost: managers.length - reachedManagers },
        workers: { reached: workers.length - lostWorkers + 1 - ownManagers, lost: lostWorkers },
      };
      return judgePartition({ ...counts, lost }, networks);
    };

    const silent = await this.#silentAmong(peers);
    if (judge(silent, ownManagers) === undefined) return undefined;
    const [lost, answers] = await Promise.all([
      this.#silentAmong(peers.filter((peer) => silent.has(peer.nodeId))),
      Promise.all(managers.map((address) => probe([parseHostPort(address)]))),
    ]);
    return judge(lost, Math.max(ownManagers, answers.filter(Boolean).length));
  }

  /** A firewall may drop the cluster's port of a worker, but must admit DNS on its gateways. */
  async #silentAmong(peers: readonly Peer[]): Promise<Set<NodeId>> {
    const { probe, probePort } = this.#options;
    const answers = await Promise.all(
      peers.map(({ gateways, underlay }) =>
        probe([
          ...gateways.slice(0, 1).map((host) => ({ host, port: GATEWAY_PORT })),
          { host: underlay, port: probePort },
        ]),
      ),
    );
    return new Set(peers.filter((_, at) => !answers[at]).map(({ nodeId }) => nodeId));
  }
}

/** A leader before release 0.4.0 does not say which peers are managers. */
function isAt({ manager, underlay }: Peer, address: string): boolean {
  return manager === address || underlay === parseHostPort(address).host;
}
