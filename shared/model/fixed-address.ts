/**
 * A fixed address is a virtual IP of its service, because the addresses of tasks change. It is set in a label of
 * the service, so that a change replaces no task.
 */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import { type Network, networkName } from "./network.js";
import { FIXED_ADDRESS } from "./settings/table/fixed-address.js";

export const FIXED_ADDRESS_LABEL = FIXED_ADDRESS.labels.ipv4;

/** An earlier leader would ignore the label. */
export const FIXED_ADDRESS_FORMAT = 11;

/** The keys are the names of the networks. */
export function fixedAddresses(frame: ServiceFrame | undefined): ReadonlyMap<string, string> {
  return FIXED_ADDRESS.read(frame?.Labels).ipv4 ?? new Map();
}

export function fixedAddressOn(
  frame: ServiceFrame | undefined,
  network: Network,
): string | undefined {
  if (frame?.Labels?.[FIXED_ADDRESS_LABEL] === undefined) return undefined;
  return fixedAddresses(frame).get(networkName(network.spec));
}
