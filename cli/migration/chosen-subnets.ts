/**
 * Subnets that a user chose for a network of a Docker Swarm. While a network of Skep has the same
 * subnet on the same hosts, their engines refuse some addresses, because both swarms assign them. So
 * Skep chooses another subnet, and a label keeps the original one for the way back.
 */
import type { IPAMConfig, NetworkCreateRequest } from "../../shared/docker-api/network.js";
import { omitUndefined, undefinedIfEmpty } from "../omit-undefined.js";

/** The subnets in the form of the API. */
const SUBNETS_LABEL = "skep.import.subnets";

/** IPv6 subnets stay: Skep has no pool to choose others from. */
export function withoutChosenSubnets(network: NetworkCreateRequest): NetworkCreateRequest {
  const { Config: all = [], ...ipam } = network.IPAM ?? {};
  const isIpv6 = ({ Subnet: subnet = "" }: IPAMConfig): boolean => subnet.includes(":");
  const left = all.filter(isIpv6);
  if (left.length === all.length) return network;
  const config = left.length === 0 ? undefined : left;
  return omitUndefined({
    ...network,
    IPAM: undefinedIfEmpty({ ...ipam, Config: config }),
    Labels: { ...network.Labels, [SUBNETS_LABEL]: JSON.stringify(all) },
  });
}

/** Undoes `withoutChosenSubnets`. */
export function withChosenSubnets(network: NetworkCreateRequest): NetworkCreateRequest {
  const { [SUBNETS_LABEL]: text, ...labels } = network.Labels ?? {};
  if (text === undefined) return network;
  return omitUndefined({
    ...network,
    IPAM: { ...network.IPAM, Config: JSON.parse(text) as IPAMConfig[] },
    Labels: undefinedIfEmpty(labels),
  });
}
