/** The networks of a stack as create requests, and the attachments of its services to them. */
import type { IPAM, NetworkCreateRequest } from "../../../shared/docker-api/network.js";
import type { NetworkAttachmentConfig } from "../../../shared/docker-api/task-spec.js";
import { omitUndefined } from "../../omit-undefined.js";
import type { ComposeFile, ComposeNetwork } from "../schema/compose-file.js";
import type { ComposeService } from "../schema/service.js";
import { scopedName, stackLabels } from "./stack-names.js";

/** The network of services that name no network. */
const DEFAULT_NETWORK = "default";

/** Every host has these networks, and they do not support aliases. */
const PREDEFINED = ["host", "none", "bridge", "default"];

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
      .map(([key, network]) => createRequest(stack, key, network)),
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

function createRequest(stack: string, key: string, network: ComposeNetwork): NetworkCreateRequest {
  return omitUndefined({
    Name: network.name ?? scopedName(stack, key),
    Driver: network.driver ?? "overlay",
    Options: network.driver_opts && Object.fromEntries(network.driver_opts),
    Internal: network.internal,
    Attachable: network.attachable,
    EnableIPv4: network.enable_ipv4,
    EnableIPv6: network.enable_ipv6,
    IPAM: ipamOf(network),
    Labels: stackLabels(stack, network.labels),
  });
}

function ipamOf({ ipam }: ComposeNetwork): IPAM | undefined {
  if (ipam === undefined) return undefined;
  return omitUndefined({
    Driver: ipam.driver,
    Options: ipam.options && Object.fromEntries(ipam.options),
    Config: ipam.config?.map(({ subnet, ip_range, gateway, aux_addresses }) =>
      omitUndefined({
        Subnet: subnet,
        IPRange: ip_range,
        Gateway: gateway,
        AuxiliaryAddresses: aux_addresses && Object.fromEntries(aux_addresses),
      }),
    ),
  });
}
