/**
 * Programs the host's own network namespace for published ports and for the isolation of overlays:
 * our nftables table, our chains in the host's firewall, hairpin mode on the ingress bridge's ports,
 * and `route_localnet` on that bridge.
 */
import type { NodeId } from "../../../shared/model/ids.js";
import { hasIpv6, isIpv6, type NodeNetworks } from "../../../shared/model/node-networks.js";
import { type ProxiedPort, proxiedPorts } from "../ipv6/core/proxied-ports.js";
import { bridgeName } from "../kernel/core/link-names.js";
import { type NftTable, removeTable } from "../kernel/core/nft-table.js";
import type { Kernel } from "../kernel/kernel.js";
import { NftRuleset } from "../kernel/nft-ruleset.js";
import { NftTableReconciler, type Repairs } from "../kernel/nft-table-reconciler.js";
import {
  HOST_TABLE,
  hostTable,
  hostTable6,
  removedPortBackends,
  servedPorts,
} from "./core/ingress-rules.js";
import type { MtuOf } from "./core/segment-size.js";
import { repairFirewall } from "./host-firewall.js";

export class IngressReconciler {
  readonly #kernel: Kernel;
  readonly #nodeId: NodeId;
  readonly #ownPorts: readonly string[];
  readonly #mtuOf: MtuOf | undefined;
  readonly #rules: NftRuleset;
  readonly #tables: Readonly<Record<NftTable["family"], NftTableReconciler<NftTable>>>;
  /** Families whose table we created. */
  #families: readonly NftTable["family"][] = [];
  #ports: NodeNetworks["ports"] = [];
  /** The subnets for which the host's firewall was opened last. */
  #openedSubnets = "";
  /** The ingress bridges, and the tasks that had ports on them. */
  #hairpinPorts: ReadonlySet<number | string> = new Set();

  constructor(kernel: Kernel, nodeId: NodeId, ownPorts: readonly string[] = [], mtuOf?: MtuOf) {
    this.#mtuOf = mtuOf;
    this.#ownPorts = ownPorts;
    this.#kernel = kernel;
    this.#nodeId = nodeId;
    this.#rules = new NftRuleset(kernel);
    this.#tables = {
      ip: new NftTableReconciler(this.#rules),
      ip6: new NftTableReconciler(this.#rules),
    };
  }

  /** The bridges must exist. @throws KernelRefusedError */
  async apply(node: NodeNetworks): Promise<void> {
    const desired = this.#desiredTables(node);
    for (const table of desired) await this.#tables[table.family].apply(table);
    const families = desired.map(({ family }) => family);
    if (this.#families.includes("ip6") && !families.includes("ip6")) await this.#remove("ip6");
    this.#families = families;
  }

  /** The ports that the IPv6 proxy may open once `node` is applied. */
  ipv6Ports(node: NodeNetworks): ProxiedPort[] {
    return servedPorts(node, this.#nodeId, this.#ownPorts).flatMap(proxiedPorts);
  }

  /**
   * The part that may follow after the pass is reported as applied.
   * @param pids of the tasks with ports on the bridges
   * @throws KernelRefusedError
   */
  async applyDeferred(node: NodeNetworks, pids: readonly number[]): Promise<void> {
    await this.#dropStaleFlows(node);
    const subnets = JSON.stringify(node.networks.map((network) => [network.vni, network.subnets]));
    if (subnets !== this.#openedSubnets) await this.#openHost(node);
    this.#openedSubnets = subnets;
    const ports = [...ingressBridges(node), ...pids];
    if (ports.some((port) => !this.#hairpinPorts.has(port))) await this.#enableHairpin(node);
    this.#hairpinPorts = new Set(ports);
  }

  /** Reads the kernel's state and repairs drift. @throws KernelRefusedError */
  async repair(node: NodeNetworks): Promise<Repairs> {
    const repairs: string[] = [];
    for (const table of this.#desiredTables(node)) {
      repairs.push(...(await this.#tables[table.family].repair(table)));
    }
    repairs.push(...(await this.#openHost(node)));
    await this.#enableHairpin(node);
    return repairs;
  }

  /** Repairs our chains in the host's firewall only. @throws KernelRefusedError */
  repairFirewall({ networks }: NodeNetworks): Promise<Repairs> {
    return repairFirewall(this.#kernel, networks);
  }

  async remove(): Promise<void> {
    await this.#remove("ip");
    if (await this.#hasIp6()) await this.#remove("ip6");
    await repairFirewall(this.#kernel, []);
    this.closeIdle();
  }

  /** Closes idle processes until the next change. */
  closeIdle(): void {
    this.#rules.close();
  }

  /** The kernel may lack IPv6, so it is only used if a network or the hosts have such addresses. */
  #desiredTables(node: NodeNetworks): NftTable[] {
    const table = hostTable(node, this.#nodeId, this.#ownPorts, this.#mtuOf);
    const usesIpv6 = hasIpv6(node.networks) || isIpv6(node.underlay.address);
    return usesIpv6 ? [table, hostTable6(node)] : [table];
  }

  #hasIp6(): Promise<boolean> {
    return this.#rules.read({ family: "ip6", name: HOST_TABLE }).then(
      (listing) => listing !== undefined,
      () => false, // no IPv6, so no table either
    );
  }

  #remove(family: NftTable["family"]): Promise<void> {
    this.#tables[family].forget();
    return this.#rules.apply(removeTable({ family, name: HOST_TABLE }));
  }

  /** UDP only, because its flows do not end by themselves. */
  async #dropStaleFlows({ ports }: NodeNetworks): Promise<void> {
    const lost = removedPortBackends(this.#ports, ports);
    this.#ports = ports;
    for (const { publishedPort, backend } of lost) {
      const match = ["-p", "udp", "--orig-port-dst", String(publishedPort), "--reply-src", backend];
      await this.#kernel.deleteConntrackEntries(match);
    }
  }

  /** Idempotent. */
  async #openHost(node: NodeNetworks): Promise<Repairs> {
    for (const bridge of ingressBridges(node)) {
      await this.#kernel.setSysctl(`net.ipv4.conf.${bridge}.route_localnet`, "1");
    }
    return repairFirewall(this.#kernel, node.networks);
  }

  /**
   * Hairpin mode: a task may reach itself through its published port, and the reply leaves through
   * the port it came in on.
   */
  async #enableHairpin(node: NodeNetworks): Promise<void> {
    const bridges = ingressBridges(node);
    if (bridges.length === 0) return;
    const links = await this.#kernel.links();
    const ports = links.filter(
      ({ master = "", linkinfo }) =>
        bridges.includes(master) &&
        linkinfo?.info_kind === "veth" &&
        linkinfo.info_slave_data?.hairpin !== true,
    );
    await this.#kernel.ipBatch(
      ports.map(({ ifname }) => `link set dev ${ifname} type bridge_slave hairpin on`),
    );
  }
}

function ingressBridges({ networks }: NodeNetworks): string[] {
  return networks.filter(({ kind }) => kind === "ingress").map(bridgeName);
}
