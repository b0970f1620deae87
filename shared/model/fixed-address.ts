/**
 * A fixed address is a virtual IP of its service, because the addresses of tasks change. It is set in a label of
 * the service, so that a change replaces no task.
 */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import { type Network, networkName } from "./network.js";
import { FIXED_ADDRESS, type FixedAddress } from "./settings/table/fixed-address.js";

export const FIXED_ADDRESS_LABEL = FIXED_ADDRESS.labels.fixed;

/** An earlier leader would ignore the label. */
export const FIXED_ADDRESS_FORMAT = 11;

export function fixedAddresses(frame: ServiceFrame | undefined): readonly FixedAddress[] {
  if (frame?.Labels?.[FIXED_ADDRESS_LABEL] === undefined) return [];
  return FIXED_ADDRESS.read(frame.Labels).fixed ?? [];
}

export function fixedAddressesOn(frame: ServiceFrame | undefined, { spec }: Network): string[] {
  return fixedAddresses(frame)
    .filter(({ network }) => network === networkName(spec))
    .map(({ address }) => address);
}
