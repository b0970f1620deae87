/** The addresses of this host at each way into a cluster, from its interfaces and its resolver. */
import type { NodeAddresses } from "../data-folder/node-settings.js";
import { completeRemoteAddress, interfaceAddresses } from "./addresses.js";
import {
  type AddressFlags,
  type AddressRequest,
  changeAddresses,
  resolveAddresses,
  updateAddresses,
} from "./resolve-addresses.js";
import {
  type HostNameOptions,
  type LookUpHost,
  lookUpHost,
  resolveHostName,
  resolveOwnAddresses,
} from "./resolve-host-name.js";

export interface AddressOptions extends AddressFlags, Omit<HostNameOptions, "lookUpHost"> {
  /** Default: the host's own resolver. */
  readonly lookUpHost?: LookUpHost;
}

/** The addresses at `init`, `join` and `restore`. */
export async function firstAddresses(
  request: AddressRequest,
  options: AddressOptions,
): Promise<NodeAddresses> {
  const interfaces = interfaceAddresses();
  const own = { ...request, AdvertiseAddr: request.AdvertiseAddr || (options.advertise ?? "") };
  const resolved = await resolveOwnAddresses(own, interfaces, { lookUpHost, ...options });
  return resolveAddresses(resolved, options, interfaces);
}

export async function addressesAfterRestart(
  stored: NodeAddresses,
  options: AddressOptions,
): Promise<NodeAddresses> {
  const { advertise = "" } = options;
  const interfaces = interfaceAddresses();
  const changed = { AdvertiseAddr: advertise === stored.daemon.advertise ? "" : advertise };
  const resolved = await resolveOwnAddresses(changed, interfaces, { lookUpHost, ...options });
  return updateAddresses(stored, options, interfaces, resolved.AdvertiseAddr);
}

/** The addresses at `--force-new-cluster`. */
export async function addressesOfNewCluster(
  present: NodeAddresses,
  request: AddressRequest,
  options: AddressOptions,
): Promise<NodeAddresses> {
  const interfaces = interfaceAddresses();
  const resolved = await resolveOwnAddresses(request, interfaces, { lookUpHost, ...options });
  return changeAddresses(present, resolved, interfaces);
}

/** `host:port` of each address of each manager. */
export async function managerAddresses(
  given: readonly string[],
  options: AddressOptions,
): Promise<string[]> {
  const resolved = await Promise.all(
    given.map((text) => resolveHostName("remote address", text, [], { lookUpHost, ...options })),
  );
  return [...new Set(resolved.flat().map(completeRemoteAddress))];
}
