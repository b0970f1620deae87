/**
 * Reconciles the overlays' bridges, VXLAN devices, FDB and neighbour entries, and their encryption,
 * with the desired state. Applies only the difference to the last known state. Not reentrant.
 */
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { isIpv6, type NodeNetworks } from "../../../shared/model/node-networks.js";
import { EncryptionReconciler } from "../encryption/encryption-reconciler.js";
import { bridgeName } from "../kernel/core/link-names.js";
import { type IpLink, type OverlayState, parseOverlay } from "../kernel/core/parse-overlay.js";
import { type InteractiveCommand, InteractiveProcess } from "../kernel/interactive-process.js";
import type { Kernel } from "../kernel/kernel.js";
import type { Repairs } from "../kernel/nft-table-reconciler.js";
import {
  desiredOverlay,
  diffOverlay,
  keepMtus,
  NO_OVERLAY,
  type OverlayBatches,
  overlayMtu,
  withOwnBridges,
} from "./core/overlay-state.js";

interface KnownState {
  readonly underlayAddress: string;
  readonly state: OverlayState;
  readonly underlayMtu: number;
}

export class MissingAddressError extends FailedPreconditionError {
  readonly address: string;

  constructor(address: string) {
    super(`this host has no interface with the address ${address}, which the other nodes send to`);
    this.address = address;
  }
}

export class OverlayReconciler {
  readonly #kernel: Kernel;
  readonly #ip: InteractiveProcess;
  readonly #bridge: InteractiveProcess;
  readonly #encryption: EncryptionReconciler;
  #known: KnownState | undefined;
  #desired: OverlayState | undefined;

  constructor(kernel: Kernel) {
    this.#kernel = kernel;
    this.#ip = new InteractiveProcess(kernel, batchCommands("ip"));
    this.#bridge = new InteractiveProcess(kernel, batchCommands("bridge"));
    this.#encryption = new EncryptionReconciler(kernel);
  }

  /**
   * @throws MissingAddressError if no interface of this host has the underlay address
   * @throws KernelRefusedError after which the kernel's state is read again
   */
  async apply(node: NodeNetworks): Promise<void> {
    if (this.#known?.underlayAddress !== node.underlay.address) this.#known = undefined;
    const { state, underlayMtu } = this.#known ?? (await this.#read(node));
    await this.#change(state, node, underlayMtu);
  }

  /** Reads the kernel's state and repairs drift. @throws as for a normal change */
  async repair(node: NodeNetworks): Promise<Repairs> {
    // A recreated device has a new index, which open processes do not learn.
    this.closeIdle();
    this.#encryption.forget();
    const { state, underlayMtu } = await this.#read(node);
    return await this.#change(state, node, underlayMtu);
  }

  /** Deletes all of our devices. @param last the networks that were desired last */
  async remove(last: NodeNetworks["networks"] = []): Promise<void> {
    this.#known = undefined;
    const state = parseOverlay(await this.#kernel.listOverlay("ipv4"));
    await this.#execute(diffOverlay(withOwnBridges(state, last), NO_OVERLAY));
    await this.#encryption.remove();
    this.closeIdle();
  }

  /** Closes idle processes until the next change. */
  closeIdle(): void {
    this.#ip.close();
    this.#bridge.close();
  }

  /** The latest desired state, also while it is being applied. */
  get desired(): OverlayState | undefined {
    return this.#desired;
  }

  /** The key of encrypted networks that has to be replaced before its time. */
  get spentKey(): number | undefined {
    return this.#encryption.spentKey;
  }

  /** MTU for containers on the network; undefined if the network is not configured. */
  mtuOf(network: { readonly vni: number }): number | undefined {
    return this.#desired?.bridges.get(bridgeName(network))?.mtu;
  }

  async #read({ networks, underlay }: NodeNetworks): Promise<KnownState> {
    const hasIpv6 = networks.some(({ subnets }) => subnets.some(({ cidr }) => isIpv6(cidr)));
    const listing = await this.#kernel.listOverlay(hasIpv6 ? "both" : "ipv4");
    const link = listing.links.find((candidate) => hasAddress(candidate, underlay.address));
    if (link === undefined && networks.length > 0) {
      // Passes must fail too, so that the node reports it. A host without peers works all the same.
      const peers = networks.flatMap((network) => network.peers);
      if (peers.some((peer) => peer.underlay !== underlay.address)) this.#known = undefined;
      throw new MissingAddressError(underlay.address);
    }
    return {
      underlayAddress: underlay.address,
      state: parseOverlay(listing),
      underlayMtu: link?.mtu ?? 0,
    };
  }

  async #change(present: OverlayState, node: NodeNetworks, underlayMtu: number): Promise<Repairs> {
    const limit = overlayMtu({ mtu: underlayMtu }, node, underlayMtu);
    const desired = keepMtus(present, desiredOverlay(node, underlayMtu), limit);
    this.#known = undefined;
    this.#desired = desired;
    const batches = diffOverlay(present, desired);
    // A device of an encrypted network must never exist without its policy.
    const encryption = await this.#encryption.apply(node);
    await this.#execute(batches);
    await this.#encryption.removeOutdated();
    this.#known = { underlayAddress: node.underlay.address, state: desired, underlayMtu };
    return [...encryption, ...batches.links, ...batches.forwarding, ...batches.neighbours];
  }

  /** An open `ip` or `bridge` caches device indexes, so it is closed after links changed. */
  async #execute({ links, forwarding, neighbours }: OverlayBatches): Promise<void> {
    if (links.length > 0) {
      this.closeIdle();
      await this.#ip.execute(textOf(links));
      this.closeIdle();
    }
    await Promise.all([
      this.#bridge.execute(textOf(forwarding)),
      this.#ip.execute(textOf(neighbours)),
    ]);
  }
}

function hasAddress({ addr_info: addresses = [] }: IpLink, address: string): boolean {
  return addresses.some(({ local }) => local === address);
}

/** With `-force` the remaining lines run after one that failed. */
function batchCommands(program: "ip" | "bridge"): InteractiveCommand {
  const command = [program, "-force", "-batch", "-"] as const;
  return { interactive: command, oneShot: command, separator: "\n" };
}

function textOf(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join("");
}
