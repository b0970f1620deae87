/** What a host reports about its network when it needs a person. */
import type { NetworkFault } from "../../../shared/docker-api/node-spec.js";
import { docsCommand } from "../../../shared/model/docs-command.js";

export function missingAddressFault(address: string): NetworkFault {
  return {
    Cause: `has no interface with the address ${address}, to which the other nodes send`,
    Remedy: `Give the host that address again, or name its new one: see ${docsCommand("host-details a-host-has-a-new-address")}.`,
  };
}

export function refusedStateFault(reason: string): NetworkFault {
  return {
    Cause: `cannot apply its network configuration: ${firstLine(reason)}`,
    Remedy:
      "Correct that error on the host, where `sudo journalctl -u skepd` has the details, or reboot the host. Skep keeps trying.",
  };
}

export function refusedRulesFault(reason: string): NetworkFault {
  return {
    Cause: `cannot set the firewall rules of its containers: ${firstLine(reason)}`,
    Remedy: `Restart Docker on the host with \`sudo systemctl restart docker\`, which also restarts its tasks. To prevent this, see ${docsCommand("firewall")}.`,
  };
}

/** @param table such as `inet filter` */
export function blockedForwardingFault(table: string, chain: string): NetworkFault {
  const cause = `drops the traffic of its tasks in the chain ${chain} of the nftables table ${table}`;
  if (table === "inet firewalld")
    return {
      Cause: cause,
      Remedy: `Restart Docker on the host with \`sudo systemctl restart docker\`, so that it registers its networks with firewalld. Also open the cluster's ports: see ${docsCommand("firewall")}.`,
    };
  const accept = (match: string): string =>
    `\`sudo nft insert rule ${table} ${chain} ${match} '"skep*"' accept\``;
  return {
    Cause: cause,
    Remedy: `Run ${accept("iifname")} and ${accept("oifname")} on the host. To keep these rules, see ${docsCommand("firewall")}.`,
  };
}

function firstLine(text: string): string {
  const [line = ""] = text.trim().split("\n");
  return line.replace(/\.$/, "");
}
