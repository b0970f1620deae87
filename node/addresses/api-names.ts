/** The names in the certificate of the API over TCP: clients refuse a manager under any other. */
import { isIP } from "node:net";

import { isEngineInterface } from "../../shared/model/interface-names.js";
import type { InterfaceAddress } from "./addresses.js";

const HOST_NAME = /^[a-z0-9_](?:[a-z0-9_.-]{0,251}[a-z0-9_])?$/i;

export function isApiName(text: string): boolean {
  return isIP(text) !== 0 || HOST_NAME.test(text);
}

/**
 * Returns the given names and the addresses of this host, except addresses on container networks.
 * The list is sorted, so two results differ only after a real change.
 */
export function apiNames(
  given: readonly string[],
  interfaces: readonly InterfaceAddress[],
): readonly string[] {
  const own = interfaces
    .filter(({ interfaceName }) => !isEngineInterface(interfaceName))
    .map(({ address }) => address);
  return [...new Set(["localhost", ...given.filter(isApiName), ...own])].sort();
}
