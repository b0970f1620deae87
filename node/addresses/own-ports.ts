/** The ports of `skepd` on this host. Published ports must not take them. */
import { portKey } from "../../shared/model/port-key.js";
import type { HostPort } from "../../shared/rpc/host-port.js";
import { GATEWAY_PORT } from "../../worker/network/dns/core/dns-state.js";
import type { NodeAddresses } from "../data-folder/node-settings.js";

export interface ServedAddresses {
  readonly metricsAddress?: HostPort | undefined;
  readonly remoteApi?: { readonly address: HostPort };
}

/** @returns such as `2377/tcp` */
export function ownPorts(
  { advertise, listen }: NodeAddresses,
  { metricsAddress, remoteApi }: ServedAddresses,
): string[] {
  const both = [listen.port, advertise?.port ?? 0, GATEWAY_PORT];
  const tcp = [...both, metricsAddress?.port ?? 0, remoteApi?.address.port ?? 0];
  const keys = (ports: readonly number[], protocol: string): string[] =>
    [...new Set(ports)].filter((port) => port > 0).map((port) => portKey(port, protocol));
  return [...keys(tcp, "tcp"), ...keys(both, "udp")];
}
