/**
 * Reconciles the kernel's IPsec configuration with the encrypted networks of this host. Keys are in
 * memory and in the kernel only; no message contains them. Not reentrant.
 */
import { hkdfSync } from "node:crypto";

import { sendingKey } from "../../../shared/model/network-key.js";
import type { NodeNetworks } from "../../../shared/model/node-networks.js";
import { type Kernel, KernelRefusedError, refusedError } from "../kernel/kernel.js";
import type { Repairs } from "../kernel/nft-table-reconciler.js";
import { parseXfrm, type PresentXfrm } from "./core/parse-xfrm.js";
import {
  type DeriveKey,
  desiredXfrm,
  diffXfrm,
  encryptedPeers,
  isSpent,
  KEY_BYTES,
  NO_XFRM,
  type XfrmState,
} from "./core/xfrm-state.js";

const KEY = /0x[0-9a-f]{16,}/g;

const deriveKey: DeriveKey = ({ secret }, source, destination) => {
  const purpose = `skep esp ${source} ${destination}`;
  const key = hkdfSync("sha256", Buffer.from(secret, "base64"), "", purpose, KEY_BYTES);
  return Buffer.from(key).toString("hex");
};

export class EncryptionReconciler {
  readonly #kernel: Kernel;
  /** The kernel's state; undefined: to be read. */
  #known: XfrmState | undefined;
  /** Everything that the applied state was computed from. */
  #inputs: string | undefined;
  /** The state that is applied, except for its removals. */
  #applied: { readonly state: XfrmState; readonly removals: readonly string[] } | undefined;
  #sent: PresentXfrm["sent"] = new Map();
  #spentKey: number | undefined;

  constructor(kernel: Kernel) {
    this.#kernel = kernel;
  }

  /** The key that this host sends with, if it has to be replaced before its time. */
  get spentKey(): number | undefined {
    return this.#spentKey;
  }

  /**
   * Adds the associations and policies. Call it before the devices of new networks exist.
   * @throws KernelRefusedError after which the kernel's state is read again
   */
  async apply(node: NodeNetworks): Promise<Repairs> {
    const peers = encryptedPeers(node);
    const inputs = JSON.stringify([peers, peers && [node.underlay, node.keys]]);
    if (this.#known !== undefined && this.#inputs === inputs) return [];
    const present = this.#known ?? (await this.#read(peers === undefined ? "optional" : "needed"));
    this.#known = undefined;
    const wanted = desiredXfrm(node, present, deriveKey);
    this.#spentKey = isSpent(wanted, this.#sent) ? sendingKey(node.keys ?? [])?.number : undefined;
    const { additions, removals } = diffXfrm(present, wanted);
    await this.#execute(additions);
    this.#applied = { state: wanted, removals };
    this.#inputs = inputs;
    return [...additions, ...removals].map(withoutKey);
  }

  /**
   * Completes `apply` once the devices of removed networks are gone. Without it, the next `apply`
   * reads the kernel's state again.
   * @throws KernelRefusedError
   */
  async removeOutdated(): Promise<void> {
    const applied = this.#applied;
    this.#applied = undefined;
    if (applied === undefined) return;
    await this.#execute(applied.removals);
    this.#known = applied.state;
  }

  /** The next change reads the kernel's state first, unless this host has no encrypted networks. */
  forget(): void {
    if (this.#known !== NO_XFRM) this.#known = undefined;
  }

  /** Deletes all of our configuration. @throws KernelRefusedError */
  async remove(): Promise<void> {
    const { removals } = diffXfrm(await this.#read("optional"), NO_XFRM);
    this.#known = undefined;
    await this.#execute(removals);
  }

  /** @param support `optional`: a kernel without IPsec has nothing of ours */
  async #read(support: "optional" | "needed"): Promise<XfrmState> {
    const list = (what: string) => this.#kernel.run(["ip", "xfrm", what, "list"]);
    const [states, policies] = await Promise.all([list("state"), list("policy")]);
    const failed = [states, policies].find(({ status }) => status !== 0);
    if (failed !== undefined && support === "needed")
      throw refusedError(["ip", "xfrm", "list"], failed);
    if (failed !== undefined) return NO_XFRM;
    const present = parseXfrm(states.stdout, policies.stdout);
    this.#sent = present.sent;
    return present;
  }

  async #execute(lines: readonly string[]): Promise<void> {
    try {
      await this.#kernel.ipBatch(lines);
    } catch (cause) {
      this.#known = undefined;
      // `ip` repeats arguments that it does not accept.
      if (!(cause instanceof KernelRefusedError)) throw cause;
      throw new KernelRefusedError(withoutKey(cause.message));
    }
  }
}

function withoutKey(text: string): string {
  return text.replaceAll(KEY, "KEY");
}
