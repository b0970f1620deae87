/** The addresses and routes of the cluster's hosts, from the store. */
import { type Node, nodeHostname, underlayAddress } from "../../shared/model/node.js";
import { parseHostPort } from "../../shared/rpc/host-port.js";
import type { HostRange } from "./core/host-range.js";

export function hostRanges(nodes: readonly Node[]): readonly HostRange[] {
  return nodes.flatMap((node): HostRange[] => {
    const { description, manager, status } = node;
    const hostname = nodeHostname(node);
    // A manager's own agent may connect over loopback; the manager's address is then the only
    // usable one.
    const managerAddress = manager === undefined ? "" : parseHostPort(manager.address).host;
    const known = [status.address, managerAddress, underlayAddress(node)];
    const addresses = new Set(known.filter((address) => address !== ""));
    return [
      ...[...addresses].map((address) => ({ hostname, address })),
      ...(description?.Network?.Routes ?? []).map((route) => ({ hostname, route })),
    ];
  });
}
