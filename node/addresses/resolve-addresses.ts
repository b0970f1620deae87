/**
 * Resolves a node's addresses. At `init` and `join` the request takes precedence, then skepd's
 * command line, then detection. They are resolved again after a restart with another command line.
 */
import { ClusterError } from "../../shared/errors/cluster-error.js";
import type { HostPort } from "../../shared/rpc/host-port.js";
import type { NodeAddresses } from "../data-folder/node-settings.js";
import {
  chooseAdvertiseHost,
  DEFAULT_LISTEN_ADDRESS,
  type InterfaceAddress,
  isUnspecified,
  parseAddress,
  parseAdvertiseAddress,
  parseDataPathAddress,
} from "./addresses.js";

/** Address flags of skepd's command line. */
export interface AddressFlags {
  /** The address on which the node answers other nodes. */
  readonly listen: HostPort;
  /** The address as the user wrote it. If it is undefined, it is detected. */
  readonly advertise: string | undefined;
}

/** Address fields of `swarm init` and `swarm join` requests. */
export interface AddressRequest {
  readonly ListenAddr?: string;
  readonly AdvertiseAddr?: string;
  readonly DataPathAddr?: string;
}

/** @throws InvalidArgumentError naming the invalid value. */
export function resolveAddresses(
  request: AddressRequest,
  daemon: AddressFlags,
  addresses: readonly InterfaceAddress[],
): NodeAddresses {
  const requested = request.ListenAddr ?? "";
  // The docker CLI always sends its default, so only another value was set by the user.
  const listen =
    requested === "" || requested === DEFAULT_LISTEN_ADDRESS
      ? daemon.listen
      : parseAddress("listen address", requested, addresses);
  const advertise = request.AdvertiseAddr || daemon.advertise;
  const dataPath = request.DataPathAddr || undefined;
  return {
    listen,
    ...(advertise !== undefined && {
      advertise: parseAdvertiseAddress(advertise, addresses, listen.port),
    }),
    ...(dataPath !== undefined && { dataPath: parseDataPathAddress(dataPath, addresses) }),
    daemon: { listen: daemon.listen, ...(daemon.advertise && { advertise: daemon.advertise }) },
  };
}

/**
 * Addresses after `--force-new-cluster`: those that the request does not name stay.
 * @throws InvalidArgumentError naming the invalid value.
 */
export function changeAddresses(
  settled: NodeAddresses,
  request: AddressRequest,
  addresses: readonly InterfaceAddress[],
): NodeAddresses {
  const present = { listen: settled.listen, advertise: undefined };
  const { daemon: _daemon, ...named } = resolveAddresses(request, present, addresses);
  const advertise = followPort(settled.advertise, settled.listen.port, named.listen.port);
  return { ...settled, ...(advertise && { advertise }), ...named };
}

/**
 * Addresses after a restart. Stored ones are kept, unless the command line has changed since they
 * were stored.
 * @param advertised `daemon.advertise` with its host name resolved.
 * @throws InvalidArgumentError naming the invalid value.
 */
export function updateAddresses(
  settled: NodeAddresses,
  daemon: AddressFlags,
  addresses: readonly InterfaceAddress[],
  advertised = daemon.advertise,
): NodeAddresses {
  const before = settled.daemon;
  const listenChanged =
    before.listen.host !== daemon.listen.host || before.listen.port !== daemon.listen.port;
  const listen = listenChanged ? daemon.listen : settled.listen;
  const { advertise: _former, ...rest } = settled;
  const advertise =
    before.advertise === daemon.advertise
      ? followPort(settled.advertise, settled.listen.port, listen.port)
      : advertised && parseAdvertiseAddress(advertised, addresses, listen.port);
  return {
    ...rest,
    listen,
    ...(advertise && { advertise }),
    daemon: { listen: daemon.listen, ...(daemon.advertise && { advertise: daemon.advertise }) },
  };
}

/**
 * The host that a manager advertises. A previously detected address is kept while the host has it,
 * and where no better one can be chosen.
 * @throws InvalidArgumentError where the user set none and several qualify.
 */
export function managerAdvertiseHost(
  { advertise, found, listen }: Pick<NodeAddresses, "advertise" | "found" | "listen">,
  addresses: readonly InterfaceAddress[],
): string {
  if (advertise !== undefined) return advertise.host;
  if (!isUnspecified(listen.host)) return listen.host;
  if (found !== undefined && addresses.some(({ address }) => address === found)) return found;
  try {
    return chooseAdvertiseHost(addresses);
  } catch (error) {
    if (found !== undefined && error instanceof ClusterError) return found;
    throw error;
  }
}

/** An advertised port that was derived from the listen port follows it. */
function followPort(
  advertise: HostPort | undefined,
  formerPort: number,
  port: number,
): HostPort | undefined {
  if (advertise?.port !== formerPort) return advertise;
  return { ...advertise, port };
}
