/** The networks of a stack as create requests, and the attachments of its services to them. */
import type { IPAM, NetworkCreateRequest } from "../../../shared/docker-api/network.js";
import type { NetworkAttachmentConfig } from "../../../shared/docker-api/task-spec.js";
import { FIXED_ADDRESS_LABEL } from "../../../shared/model/fixed-address.js";
import { isHostAddress, offsetIn, parseRange } from "../../../shared/model/ip-address.js";
import { omitUndefined, undefinedIfEmpty } from "../../omit-undefined.js";
import { ComposeFileError } from "../core/problems.js";
import type { ComposeFile, ComposeNetwork } from "../schema/compose-file.js";
import type { ComposeService } from "../schema/service.js";
import { scopedName, stackLabels } from "./stack-names.js";

/** The network of services that name no network. */
const DEFAULT_NETWORK = "default";

/** Every host has these networks, and they do not support aliases. */
const PREDEFINED = ["host", "none", "bridge", "default"];

const ADDRESS_FIELDS = ["ipv4_address", "ipv6_address"] as const;

type FixedAddress = readonly [service: string, address: string];

export interface StackNetworks {
  readonly created: readonly NetworkCreateRequest[];
  /** Names of networks that must exist. */
  readonly external: readonly string[];
}

/** Returns only the networks that a service uses. */
export function stackNetworks(stack: string, model: ComposeFile): StackNetworks {
  const services = [...(model.services?.values() ?? [])];
  const used = [...new Set(services.flatMap((service) => networksOf(service)))].toSorted();
  const definitions = used.map((key) => [key, model.networks?.get(key) ?? {}] as const);
  return {
    created: definitions
      .filter(([, network]) => network.external !== true)
      .map(([key, network]) => createRequest(stack, key, network, fixedAddressesOn(key, model))),
    external: definitions
      .filter(([, network]) => network.external === true)
      .map(([key, { name = key }]) => name)
      .filter((name) => !PREDEFINED.includes(name)),
  };
}

export function networksOf({ networks }: ComposeService): string[] {
  return networks === undefined || networks.size === 0 ? [DEFAULT_NETWORK] : [...networks.keys()];
}

export function isDefined(key: string, model: ComposeFile): boolean {
  return key === DEFAULT_NETWORK || (model.networks?.has(key) ?? false);
}

/** Refers to networks by name; the cluster replaces the names by ids. */
export function attachments(
  stack: string,
  [name, service]: readonly [string, ComposeService],
  model: ComposeFile,
): NetworkAttachmentConfig[] {
  const attached = networksOf(service).map((key) => {
    const target = model.networks?.get(key)?.name ?? scopedName(stack, key);
    const { aliases = [], driver_opts: options } = service.networks?.get(key) ?? {};
    return omitUndefined({
      Target: target,
      Aliases: PREDEFINED.includes(target) ? [...aliases] : [...aliases, name],
      DriverOpts: options && Object.fromEntries(options),
    });
  });
  return attached.toSorted((a, b) => (a.Target < b.Target ? -1 : 1));
}

/** @throws ComposeFileError */
export function fixedAddressLabel(
  stack: string,
  [name, service]: readonly [string, ComposeService],
  model: ComposeFile,
): Record<string, string> {
  const entries: string[] = [];
  for (const [key, attachment] of service.networks ?? []) {
    for (const field of ADDRESS_FIELDS) {
      const address = attachment?.[field];
      if (!address) continue;
      const family = field === "ipv4_address" ? "IPv4" : "IPv6";
      const isValid = isHostAddress(address) && address.includes(":") === (family === "IPv6");
      const problem = isValid
        ? addressProblem(name, address, key, model)
        : `is not an ${family} address`;
      if (problem !== undefined)
        throw new ComposeFileError(`${address} ${problem}`, "networks", key, field);
      entries.push(`${model.networks?.get(key)?.name ?? scopedName(stack, key)}=${address}`);
    }
  }
  return entries.length === 0 ? {} : { [FIXED_ADDRESS_LABEL]: entries.toSorted().join() };
}

/** The managers check the address again, against the network as it exists. */
function addressProblem(
  name: string,
  address: string,
  key: string,
  model: ComposeFile,
): string | undefined {
  const [first] = fixedAddressesOn(key, model).find(([, other]) => other === address) ?? [name];
  if (first !== name) return `is also the address of ${first}`;
  const { external, ipam } = model.networks?.get(key) ?? {};
  if (external === true) return undefined;
  const subnets = (ipam?.config ?? []).map(({ subnet = "" }) => subnet);
  if (subnets.some((subnet) => isInSubnet(address, subnet))) return undefined;
  return subnets.length === 0
    ? `needs a subnet in networks.${key}.ipam.config`
    : `is not in the subnet of network ${key} (${subnets.join(", ")})`;
}

function fixedAddressesOn(key: string, { services }: ComposeFile): FixedAddress[] {
  return [...(services ?? [])]
    .flatMap(([name, { networks }]) =>
      ADDRESS_FIELDS.map((field): FixedAddress => [name, networks?.get(key)?.[field] ?? ""]),
    )
    .filter(([, address]) => address !== "");
}

function isInSubnet(address: string, subnet: string): boolean {
  const range = parseRange(subnet);
  return range !== undefined && offsetIn(range, address) !== undefined;
}

function createRequest(
  stack: string,
  key: string,
  network: ComposeNetwork,
  fixed: readonly FixedAddress[],
): NetworkCreateRequest {
  return omitUndefined({
    Name: network.name ?? scopedName(stack, key),
    Driver: network.driver ?? "overlay",
    Options: network.driver_opts && Object.fromEntries(network.driver_opts),
    Internal: network.internal,
    Attachable: network.attachable,
    EnableIPv4: network.enable_ipv4,
    EnableIPv6: network.enable_ipv6,
    IPAM: ipamOf(network, fixed),
    Labels: stackLabels(stack, network.labels),
  });
}

/** Fixed addresses are reserved, so that no host or task gets one before its service is deployed. */
function ipamOf({ ipam }: ComposeNetwork, fixed: readonly FixedAddress[]): IPAM | undefined {
  if (ipam === undefined) return undefined;
  return omitUndefined({
    Driver: ipam.driver,
    Options: ipam.options && Object.fromEntries(ipam.options),
    Config: ipam.config?.map(({ subnet, ip_range, gateway, aux_addresses }) =>
      omitUndefined({
        Subnet: subnet,
        IPRange: ip_range,
        Gateway: gateway,
        AuxiliaryAddresses: undefinedIfEmpty(
          Object.fromEntries([
            ...(aux_addresses ?? []),
            ...fixed.filter(([, address]) => isInSubnet(address, subnet ?? "")),
          ]),
        ),
      }),
    ),
  });
}
