/** Refuses floating addresses that no host could have, or that would break a host. */
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import { FLOATING_FORMAT, FLOATING_SERVICE } from "../../../../../shared/model/floating-address.js";
import {
  canonicalAddress,
  formatRange,
  type IpRange,
  offsetIn,
} from "../../../../../shared/model/ip-address.js";
import { type Node, nodeHostname, underlayAddress } from "../../../../../shared/model/node.js";
import {
  type RouterSettings,
  routerSettings,
} from "../../../../../shared/model/settings/table/router.js";
import { checkReadableByManagers } from "../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../store/core/view.js";
import {
  FLOATING_ADDRESSES_MAX,
  floatingNodes,
  floatingService,
  holdersOf,
  nodeAddresses,
} from "./floating-groups.js";

const SUBNETS_SHOWN = 8;

/**
 * Only what changes is checked, so that other settings can always change.
 * @throws ClusterError
 */
export function checkFloatingAddresses(view: StoreView, settings: RouterSettings): void {
  const former = routerSettings(view.cluster()?.spec);
  const all = settings.floatingAddresses;
  const added = all.filter((text) => !former.floatingAddresses.includes(text));
  if (added.length > 0) checkCanStart(view, all);
  const hasOtherNodes = settings.constraints.join() !== former.constraints.join();
  for (const text of all) {
    const address = canonicalAddress(text);
    const isAdded = added.includes(text);
    if (all.filter((other) => canonicalAddress(other) === address).length > 1)
      refuse(text, "it is given twice");
    if (isAdded) checkUnused(view, address);
    if (isAdded || hasOtherNodes) checkSubnet(floatingNodes(view, settings), address);
  }
}

function checkCanStart(view: StoreView, all: readonly string[]): void {
  checkReadableByManagers(view, FLOATING_FORMAT);
  if (all.length > FLOATING_ADDRESSES_MAX)
    throw new InvalidArgumentError(
      `a cluster can have ${FLOATING_ADDRESSES_MAX} floating IP addresses, and this would make ${all.length}`,
    );
  if (view.serviceByName(FLOATING_SERVICE) !== undefined && floatingService(view) === undefined)
    throw new InvalidArgumentError(
      `floating IP addresses need the name ${FLOATING_SERVICE}, and another service has it`,
    );
}

function checkUnused(view: StoreView, address: string): void {
  const isOwner = (node: Node): boolean =>
    [node.status.address, underlayAddress(node)].includes(address) ||
    nodeAddresses(node).some((own) => own.address === address && hasNeighbours(own.subnet));
  const owner = view.nodes().find(isOwner) ?? holdersOf(view, address)[0];
  if (owner !== undefined)
    refuse(
      address,
      `it is an address of the node ${nodeHostname(owner)}; choose one that no machine has`,
    );
}

function checkSubnet(nodes: readonly Node[], address: string): void {
  if (nodes.length === 0)
    refuse(
      address,
      "no node can hold it: that needs Docker, root, this release of Skep and the constraints of skep router inspect",
    );
  const subnets = nodes
    .flatMap(nodeAddresses)
    .map(({ subnet }) => subnet)
    .filter(hasNeighbours);
  const subnet = subnets.find((range) => offsetIn(range, address) !== undefined);
  if (subnet === undefined) {
    const known = [...new Set(subnets.map(formatRange))].slice(0, SUBNETS_SHOWN).join(", ");
    refuse(
      address,
      `it is in no subnet of the routers' hosts (${known || "they have none"}); an address that a provider routes to a host needs an address job instead`,
    );
  }
  const offset = offsetIn(subnet, address);
  if (offset === 0n) refuse(address, `it is the network address of ${formatRange(subnet)}`);
  if (subnet.family === "ipv4" && offset === subnet.last - subnet.first)
    refuse(address, `it is the broadcast address of ${formatRange(subnet)}`);
}

function hasNeighbours({ first, last }: IpRange): boolean {
  return first < last;
}

function refuse(address: string, problem: string): never {
  throw new InvalidArgumentError(`${address} cannot be a floating IP address: ${problem}`);
}
