/** Keeps our chains in the host's own firewall, through `iptables`. */
import { hasIpv6, type NodeNetworks } from "../../../shared/model/node-networks.js";
import { type Kernel, refusedError } from "../kernel/kernel.js";
import type { Repairs } from "../kernel/nft-table-reconciler.js";
import { FIREWALL_TABLES, firewallChanges } from "./core/host-firewall.js";

/** Published ports are not forwarded on IPv6, so only traffic within networks is concerned. */
const PROGRAMS = [
  { program: "iptables", tables: FIREWALL_TABLES },
  { program: "ip6tables", tables: ["filter"] },
] as const;

/**
 * Idempotent.
 * @param networks of this host; none to delete our chains
 * @returns what was changed
 * @throws KernelRefusedError
 */
export async function repairFirewall(
  kernel: Kernel,
  networks: NodeNetworks["networks"],
): Promise<Repairs> {
  const changes: string[] = [];
  for (const { program, tables } of PROGRAMS) {
    if (program === "ip6tables" && networks.length > 0 && !hasIpv6(networks)) continue;
    for (const table of tables) {
      const { status, stdout } = await kernel.run([program, "-w", "-t", table, "-S"]);
      // Without the program or the table, nothing there drops our packets.
      if (status !== 0) continue;
      const commands = firewallChanges(table, stdout.split("\n"), networks);
      if (commands.length === 0) continue;
      const input = [`*${table}`, ...commands, "COMMIT", ""].join("\n");
      const command = [`${program}-restore`, "-w", "--noflush"] as const;
      const outcome = await kernel.run(command, { input });
      if (outcome.status !== 0) throw refusedError(command, outcome);
      changes.push(...commands.map((change) => `${program} -t ${table} ${change}`));
    }
  }
  return changes;
}

/** Whether `nft monitor` reports changes of the firewall: legacy iptables has no notifications. */
export async function isFirewallMonitored(kernel: Kernel): Promise<boolean> {
  for (const { program } of PROGRAMS) {
    const { stdout } = await kernel.run([program, "--version"]);
    if (!stdout.includes("(nf_tables)")) return false;
  }
  return true;
}
