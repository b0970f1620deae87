/** The current addresses of this host's interfaces. */
import { networkInterfaces } from "node:os";

import type { InterfaceAddress } from "./addresses.js";

export function interfaceAddresses(): InterfaceAddress[] {
  return Object.entries(networkInterfaces()).flatMap(([interfaceName, addresses]) =>
    (addresses ?? []).map(({ address, family, internal }) => ({
      interfaceName,
      address,
      family,
      internal,
    })),
  );
}
