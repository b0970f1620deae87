/** The hosts of a network, and the paths between them on which encrypted packets are lost. */
import type { Network } from "../../../../shared/model/network.js";
import { type Node, nodeHostname, underlayAddress } from "../../../../shared/model/node.js";
import type { StoreView } from "../../../store/core/view.js";

export const ALLOW_ESP =
  "Allow IP protocol 50 (ESP) between all hosts, in their firewalls and in your provider's";

const PATHS_SHOWN = 3;

export interface Path {
  readonly from: Node;
  readonly to: Node;
}

export function hostsOn(view: StoreView, { id }: Network): Node[] {
  return view.nodes().filter(({ gateways }) => gateways?.some(({ networkId }) => networkId === id));
}

/** A sender of an earlier release does not count, because it sends no probes. */
export function blockedPaths(hosts: readonly Node[]): Path[] {
  const senders = new Map(
    hosts
      .filter(({ description }) => description?.Network?.Encryption !== undefined)
      .map((node) => [underlayAddress(node), node]),
  );
  const paths: Path[] = [];
  for (const to of hosts)
    for (const address of to.description?.Network?.Encryption?.Unheard ?? []) {
      const from = senders.get(address);
      if (from !== undefined) paths.push({ from, to });
    }
  return paths;
}

export function describeBlocked(paths: readonly Path[]): string {
  const all = paths.map(({ from, to }) => `from ${nodeHostname(from)} to ${nodeHostname(to)}`);
  const more = all.length > PATHS_SHOWN ? ", and on further paths" : "";
  return `no encrypted packets arrive ${all.toSorted().slice(0, PATHS_SHOWN).join(", ")}${more}`;
}
