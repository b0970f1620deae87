/** Notices that this host has a new address while skepd runs. */
import { pause } from "../../shared/async/signals.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { NodeAddresses } from "../data-folder/node-settings.js";
import { type InterfaceAddress, interfaceAddresses } from "./addresses.js";
import { hasSubnet, movedAddresses } from "./follow-addresses.js";

/** A check runs no program. The period is below the time after which a missing address is a fault. */
const CHECK_PERIOD_MS = 5_000;

export interface AddressWatchOptions {
  readonly clock: Clock;
  readonly addresses: () => NodeAddresses;
  readonly interfaces?: () => readonly InterfaceAddress[];
  /**
   * Called at every check that finds the host's address changed, until the node uses the new one.
   */
  readonly onMoved: () => void;
}

export async function watchAddresses(
  { addresses, clock, interfaces = interfaceAddresses, onMoved }: AddressWatchOptions,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    await pause(clock, CHECK_PERIOD_MS, signal);
    if (signal.aborted) return;
    if (hasMoved(addresses(), interfaces)) onMoved();
  }
}

function hasMoved(
  addresses: NodeAddresses,
  interfaces: () => readonly InterfaceAddress[],
): boolean {
  if (addresses.origins === undefined) return false;
  // A successor without a subnet could be a floating address, so only a restart follows such an address.
  const origins = addresses.origins.filter(hasSubnet);
  try {
    return movedAddresses({ ...addresses, origins }, interfaces()).size > 0;
  } catch (error) {
    // Listing the interfaces needs a file descriptor, which an overloaded daemon may lack.
    if ((error as NodeJS.ErrnoException).code === "ERR_SYSTEM_ERROR") return false;
    throw error;
  }
}
