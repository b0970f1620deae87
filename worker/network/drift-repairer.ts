/**
 * Compares the kernel with the applied state in steps, repairs drift and logs it. Pending changes
 * are applied between two steps, because a check is slow and task stops wait for those changes.
 */
import type { Measurements } from "../../shared/metrics/measurements.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { NodeNetworks } from "../../shared/model/node-networks.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { DnsServerSupervisor } from "./dns/dns-server-supervisor.js";
import { encryptedPeers } from "./encryption/core/xfrm-state.js";
import { isFirewallMonitored } from "./ingress/host-firewall.js";
import type { IngressReconciler } from "./ingress/ingress-reconciler.js";
import type { Kernel } from "./kernel/kernel.js";
import type { KernelTables } from "./kernel/kernel-tables.js";
import type { Repairs } from "./kernel/nft-table-reconciler.js";
import type { OverlayReconciler } from "./overlay/overlay-reconciler.js";
import { reattachVeths } from "./overlay/reattach-veths.js";
import type { VipReconciler } from "./vip/vip-reconciler.js";

/** Repairs listed in one log line. */
const LOGGED_REPAIRS = 3;

export interface Reconcilers {
  readonly kernel: Kernel;
  readonly overlay: OverlayReconciler;
  readonly ingress: IngressReconciler;
  readonly dnsServer: DnsServerSupervisor;
  readonly vips: VipReconciler;
  readonly tables: KernelTables;
}

export interface RepairContext {
  /** The applied state, read again for every step. */
  readonly applied: () => NodeNetworks;
  /** Applies pending changes. */
  readonly applyPending: () => Promise<void>;
}

export class DriftRepairer {
  readonly #reconcilers: Reconcilers;
  readonly #logger: Logger;
  readonly #count: Measurements["networkRepairs"] | undefined;
  #isFirewallMonitored: boolean | undefined;

  constructor(reconcilers: Reconcilers, logger: Logger, count?: Measurements["networkRepairs"]) {
    this.#reconcilers = reconcilers;
    this.#logger = logger;
    this.#count = count;
  }

  /**
   * Engines before version 28.1 put their own rules before ours whenever a network is created, which
   * keeps containers from published ports until ours are back in their place.
   */
  async repairFirewall(applied: NodeNetworks): Promise<void> {
    this.#log(await this.#reconcilers.ingress.repairFirewall(applied), { what: "ingress" });
  }

  async repairHost({ applied, applyPending }: RepairContext): Promise<void> {
    const { vips, ingress, kernel, dnsServer, overlay, tables } = this.#reconcilers;
    const repairs = await overlay.repair(applied());
    this.#log(repairs, { what: "overlay" });
    // A recreated bridge has lost its ports.
    if (repairs.length > 0) await reattachVeths(kernel, applied(), vips.pids());
    await applyPending();
    this.#log(await ingress.repair(applied()), { what: "ingress" });
    await applyPending();
    this.#log(await dnsServer.repair(), { what: "names" });
    await tables.logDrops(this.#logger);
  }

  /**
   * Checks what no monitor reports: IPsec, the rules of legacy iptables, the DNS server and the
   * kernel's counters.
   */
  async repairUnmonitored(context: RepairContext): Promise<void> {
    if (encryptedPeers(context.applied()) !== undefined) return this.repairHost(context);
    const { dnsServer, kernel, tables } = this.#reconcilers;
    this.#isFirewallMonitored ??= await isFirewallMonitored(kernel);
    if (!this.#isFirewallMonitored) await this.repairFirewall(context.applied());
    this.#log(await dnsServer.repair(), { what: "names" });
    await tables.logDrops(this.#logger);
  }

  /** @returns the tasks whose namespaces had changed */
  async repairTasks(
    taskIds: readonly TaskId[],
    { applied, applyPending }: RepairContext,
  ): Promise<readonly TaskId[]> {
    const repaired: TaskId[] = [];
    for (const taskId of taskIds) {
      await applyPending();
      const repairs = await this.#reconcilers.vips.repair(applied(), taskId);
      this.#log(repairs, { what: "virtual addresses", taskId });
      if (repairs.length > 0) repaired.push(taskId);
    }
    return repaired;
  }

  #log(repairs: Repairs, fields: { readonly what: string; readonly taskId?: TaskId }): void {
    if (repairs.length === 0) return;
    this.#count?.inc({ part: fields.what });
    const summary = { ...fields, repairs: repairs.length, first: repairs.slice(0, LOGGED_REPAIRS) };
    this.#logger.warn(summary, "drift repaired");
  }
}
