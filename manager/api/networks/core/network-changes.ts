/**
 * Validates requests that create or extend a network, and turns them into store changes with the
 * VXLAN id and subnets chosen.
 */
import type { IPAMConfig, NetworkCreateRequest } from "../../../../shared/docker-api/network.js";
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
  NameConflictError,
  PermissionDeniedError,
  UnimplementedError,
} from "../../../../shared/errors/cluster-error.js";
import { type Cluster, dataPathOf } from "../../../../shared/model/cluster.js";
import { withoutSwitchOptions } from "../../../../shared/model/encryption-switch.js";
import type { NetworkId } from "../../../../shared/model/ids.js";
import {
  addressAt,
  formatRange,
  offsetIn,
  overlaps,
  parseRange,
  rangeOf,
} from "../../../../shared/model/ip-address.js";
import {
  isIngress,
  isRemoved,
  type Network,
  networkName,
  type NetworkSubnet,
  PREDEFINED_NETWORKS,
} from "../../../../shared/model/network.js";
import { isIpv6 } from "../../../../shared/model/node-networks.js";
import { checkResolverNames } from "../../../../shared/model/resolver-names.js";
import { freeSubnet, subnetCount } from "../../../allocation/core/subnet-pool.js";
import { freeVni } from "../../../allocation/core/vni-pool.js";
import { cidrOfHost, findHostConflict, type HostRange } from "../../../networks/core/host-range.js";
import type { Change } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { findNetwork } from "../../lookup/core/find-object.js";

/**
 * The ingress network needs an address for every host and every task with published ports, so it
 * gets a /16 instead of the usual /24.
 */
const INGRESS_BITS_MAX = 16;
/**
 * In a small address pool the ingress network takes at most one sixteenth, so that the rest is left
 * for other networks.
 */
const INGRESS_SHARE_BITS = 4;

/** Each subnet of a request is compared with all subnets of the cluster. */
const SUBNETS_MAX = 256;

/** Maximum number of conflicting host routes in an error message. */
const ROUTES_SHOWN = 3;

/** Whether the request is for a cluster network, by Docker's rules. */
export function spansHosts({ Driver, Scope, Ingress }: NetworkCreateRequest): boolean {
  return Driver === "overlay" || Scope === "swarm" || Ingress === true;
}

/** @throws NameConflictError, InvalidArgumentError, FailedPreconditionError */
export function planNetwork(
  view: StoreView,
  id: NetworkId,
  atMs: number,
  request: NetworkCreateRequest,
  hosts: readonly HostRange[],
): Change {
  const name = request.Name ?? "";
  checkRequest(request);
  if (view.networkByName(name) !== undefined) throw new NameConflictError("network", name);
  const network = makeNetwork({
    id,
    atMs,
    request,
    cluster: view.cluster(),
    others: view.networks(),
    hosts,
    turn: view.sequence,
  });
  return { kind: "create-network", network };
}

/**
 * Adds subnets to a network. Existing addresses stay, and tasks that wait for an address get one.
 * @throws InvalidArgumentError, FailedPreconditionError
 */
export function planAddSubnets(
  view: StoreView,
  { id, spec, subnets }: Network,
  added: readonly IPAMConfig[],
  hosts: readonly HostRange[],
): Change {
  if (added.length === 0) throw new InvalidArgumentError("no subnet specified");
  const isDual = [
    ...subnets.map(({ cidr }) => cidr),
    ...added.map(({ Subnet = "" }) => Subnet),
  ].some((text) => parseRange(text)?.family === "ipv6");
  if (isDual)
    throw new FailedPreconditionError(
      `network ${networkName(spec)} (${id}) has IPv6, so no subnets can be added: an engine needs the IPv4 and IPv6 subnets of a task in one network`,
    );
  const requested = subnetsOf(added);
  const ranges = subnets.map(({ cidr }) => rangeOf(cidr));
  for (const { cidr } of requested) {
    const range = rangeOf(cidr);
    const own = ranges.find((other) => overlaps(other, range));
    if (own !== undefined)
      throw new FailedPreconditionError(
        `invalid pool request: Pool overlaps with other one on this address space: ${cidr} with ${formatRange(own)} of the same network ${networkName(spec)} (${id})`,
      );
    ranges.push(range);
  }
  const others = view.networks().filter((other) => other.id !== id);
  checkFree(requested, others, hosts);
  return { kind: "update-network", networkId: id, spec, subnets: [...subnets, ...requested] };
}

interface NetworkInput {
  readonly id: NetworkId;
  readonly atMs: number;
  readonly request: NetworkCreateRequest;
  readonly cluster: Pick<Cluster, "dataPath"> | undefined;
  readonly others: readonly Network[];
  readonly hosts: readonly HostRange[];
  /**
   * Store sequence number, unique per network. The search for a free VXLAN id and subnet starts
   * there.
   */
  readonly turn: number;
}

export function makeNetwork(input: NetworkInput): Network {
  const { id, atMs, request, others, hosts, turn } = input;
  const vni = freeVni(others, turn);
  if (vni === undefined) throw new FailedPreconditionError("all VXLAN ids are in use");
  const configs = (request.IPAM?.Config ?? []).filter(({ Subnet = "" }) => Subnet !== "");
  const requested = subnetsOf(configs);
  checkFamilies(request, requested);
  // As in Docker, a network always has an IPv4 subnet.
  const subnets = requested.some(({ cidr }) => !isIpv6(cidr))
    ? requested
    : [chosenSubnet(input), ...requested];
  checkFree(subnets, others, hosts);
  return {
    id,
    version: 0,
    createdAtMs: atMs,
    updatedAtMs: atMs,
    spec: {
      Labels: {},
      ...request,
      ...(request.Options && { Options: withoutSwitchOptions(request.Options) }),
      Driver: "overlay",
      Scope: "swarm",
    },
    vni,
    subnets,
  };
}

/**
 * Rejects IPv6 configurations that the engines or the ingress network do not support, instead of
 * ignoring parts of them.
 */
function checkFamilies(
  { EnableIPv6: wantsIpv6, Ingress: forIngress, Name: name = "" }: NetworkCreateRequest,
  subnets: readonly NetworkSubnet[],
): void {
  const ipv6 = subnets.filter(({ cidr }) => isIpv6(cidr));
  if (ipv6.length === 0) {
    if (wantsIpv6 !== true) return;
    throw new InvalidArgumentError(
      `network ${name} needs an IPv6 subnet, such as --subnet fd00:7::/64: the address pools are IPv4 only`,
    );
  }
  if (forIngress === true)
    throw new UnimplementedError(
      "the ingress network cannot have IPv6: published ports answer on IPv6 without it",
    );
  if (ipv6.length > 1 || subnets.length > 2)
    throw new InvalidArgumentError(
      `network ${name} cannot have ${subnets.length} subnets: a network with IPv6 has one IPv6 and at most one IPv4 subnet`,
    );
}

/**
 * Replaces the names of networks in a template by ids, the form in which templates are stored.
 * @throws NotFoundError; InvalidArgumentError for the ingress network
 */
export function withNetworkIds(view: StoreView, template: TaskSpec): TaskSpec {
  const { Networks: attachments } = template;
  if (attachments === undefined || attachments.length === 0) return template;
  const Networks = attachments.map((attachment) => {
    const { Target: target = "" } = attachment;
    if (PREDEFINED_NETWORKS.includes(target)) return attachment;
    const network = findNetwork(view, target);
    if (isIngress(network))
      throw new InvalidArgumentError(
        `Service cannot be explicitly attached to the ingress network ${JSON.stringify(networkName(network.spec))}`,
      );
    return { ...attachment, Target: network.id };
  });
  return { ...template, Networks };
}

function checkRequest({
  Name: name = "",
  Driver: driver = "overlay",
  ConfigOnly,
  EnableIPv4: hasIpv4,
  Scope: scope = "",
}: NetworkCreateRequest): void {
  if (name.trim() === "") throw new InvalidArgumentError("network name must be provided");
  checkResolverNames("network name", [name]);
  // No path of the API could name such a network.
  if (name.includes("/") || name === "." || name === "..")
    throw new InvalidArgumentError(`invalid network name "${name}": it must not be a path`);
  if (!["", "global", "swarm"].includes(scope))
    throw new InvalidArgumentError(
      `an overlay network spans hosts, and cannot have the scope ${scope}`,
    );
  if (PREDEFINED_NETWORKS.includes(name))
    throw new PermissionDeniedError(`operation is not permitted on predefined ${name} network`);
  if (driver !== "overlay")
    throw new UnimplementedError(`networks with driver ${driver} cannot span hosts: use overlay`);
  if (hasIpv4 === false)
    throw new InvalidArgumentError("IPv4 cannot be disabled in a Swarm scoped network");
  if (ConfigOnly === true)
    throw new InvalidArgumentError("configuration networks cannot have the scope swarm");
}

function subnetsOf(configs: readonly IPAMConfig[]): NetworkSubnet[] {
  if (configs.length <= SUBNETS_MAX) return configs.map(subnetOf);
  throw new InvalidArgumentError(
    `the request has ${configs.length} subnets, and the limit is ${SUBNETS_MAX}`,
  );
}

function subnetOf(config: { Subnet?: string; IPRange?: string; Gateway?: string }): NetworkSubnet {
  const { Subnet: text = "", IPRange: ipRange = "", Gateway: gateway = "" } = config;
  const range = parseRange(text);
  if (range === undefined)
    throw new InvalidArgumentError(`invalid subnet ${text}: invalid CIDR address`);
  const within = ipRange === "" ? undefined : parseRange(ipRange);
  if (
    ipRange !== "" &&
    (within === undefined || offsetIn(range, addressAt(within, 0n)) === undefined)
  )
    throw new InvalidArgumentError(`invalid ip-range ${ipRange}: it is not within ${text}`);
  if (gateway !== "" && offsetIn(range, gateway) === undefined)
    throw new InvalidArgumentError(`invalid gateway ${gateway}: it is not in ${text}`);
  return {
    cidr: formatRange(range),
    ...(within !== undefined && { range: formatRange(within) }),
    gateway: gateway === "" ? addressAt(range, 1n) : gateway,
  };
}

function chosenSubnet({
  cluster,
  others,
  hosts,
  request,
  turn: startIndex,
}: NetworkInput): NetworkSubnet {
  const { addressPools, subnetBits } = dataPathOf(cluster);
  const pools = addressPools.filter((pool) => !isIpv6(pool));
  const bits = request.Ingress === true ? ingressBits(pools, subnetBits) : subnetBits;
  const taken = [
    ...others.flatMap(({ subnets }) => subnets.map(({ cidr }) => cidr)),
    ...hosts.map(cidrOfHost).filter((cidr) => cidr !== undefined),
  ];
  const cidr = freeSubnet({ pools, bits, taken, startIndex });
  if (cidr === undefined)
    throw new FailedPreconditionError(
      `no subnet available: all ${subnetCount(pools, bits)} subnets of ${bits} bits in the address pools ${pools.join(", ")} are in use, by networks or by hosts${routesInto(pools, hosts)}; specify one with --subnet or remove a network`,
    );
  return { cidr, gateway: addressAt(rangeOf(cidr), 1n) };
}

/** The ingress network never gets a smaller subnet than other networks. */
function ingressBits(pools: readonly string[], subnetBits: number): number {
  const widest = Math.min(...pools.map((pool) => rangeOf(pool).bits));
  return Math.min(subnetBits, Math.max(INGRESS_BITS_MAX, widest + INGRESS_SHARE_BITS));
}

/** The host routes that cover a whole pool. */
function routesInto(pools: readonly string[], hosts: readonly HostRange[]): string {
  const wide = hosts.flatMap((host) => {
    const route = "route" in host ? parseRange(host.route) : undefined;
    const pool = pools.map(rangeOf).find((range) => route !== undefined && overlaps(range, route));
    return "route" in host && pool !== undefined && (route?.bits ?? 0) <= pool.bits ? [host] : [];
  });
  const routes = wide.map(({ hostname, route }) => `node ${hostname} has a route to ${route}`);
  return routes.length === 0 ? "" : ` (${[...new Set(routes)].slice(0, ROUTES_SHOWN).join(", ")})`;
}

function checkFree(
  subnets: readonly NetworkSubnet[],
  others: readonly Network[],
  hosts: readonly HostRange[],
): void {
  for (const subnet of subnets) checkHostsStayReachable(subnet, hosts);
  const ranges = subnets.map(({ cidr }) => rangeOf(cidr));
  for (const other of others)
    for (const subnet of other.subnets) {
      const taken = rangeOf(subnet.cidr);
      const range = ranges.find((wanted) => overlaps(wanted, taken));
      if (range !== undefined)
        throw new FailedPreconditionError(
          `invalid pool request: Pool overlaps with other one on this address space: ${formatRange(range)} with ${subnet.cidr} of network ${networkName(other.spec)} (${other.id})${isRemoved(other) ? ", which was removed but still has stopping tasks" : ""}`,
        );
    }
}

function checkHostsStayReachable({ cidr }: NetworkSubnet, hosts: readonly HostRange[]): void {
  const conflict = findHostConflict(rangeOf(cidr), hosts);
  if (conflict !== undefined)
    throw new FailedPreconditionError(
      "address" in conflict
        ? `invalid subnet ${cidr}: it contains the address ${conflict.address} of node ${conflict.hostname}, which would become unreachable; choose a subnet that no host uses`
        : `invalid subnet ${cidr}: it overlaps the route of node ${conflict.hostname} to ${conflict.route}, which would become unreachable; choose a subnet that no host uses, or first remove the Docker network that has it there`,
    );
}
