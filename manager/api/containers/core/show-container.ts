/**
 * Replaces the engine's names of cluster networks in container responses by the users' names,
 * because tools compare these with the names and ids that they requested.
 */
import { ALIASES_OPTION, type Fields, fieldsOf, textOf } from "./container-request.js";
import { withoutOwnMounts } from "./own-mounts.js";

/** Name and id of a cluster network. */
export interface ClusterNetworkName {
  readonly id: string;
  readonly name: string;
}

/** Keyed by the engine's network name. */
export type ClusterNetworkNames = ReadonlyMap<string, ClusterNetworkName>;

/** False for a response without a cluster network and without a mount of Skep: it needs no changes. */
export function mayNeedRewriting(response: { includes(text: string): boolean }): boolean {
  return response.includes("skep-") || response.includes("/skep.docker.");
}

export function showContainer(inspected: Fields, names: ClusterNetworkNames): Fields {
  const container = withoutOwnMounts(inspected);
  const settings = fieldsOf(container["NetworkSettings"]);
  const host = fieldsOf(container["HostConfig"]);
  const mode = host["NetworkMode"];
  const modeNetwork = typeof mode === "string" ? names.get(mode) : undefined;
  const engineEndpoints = fieldsOf(settings["Networks"]);
  const isOnClusterNetwork = Object.keys(engineEndpoints).some((name) => names.has(name));
  if (modeNetwork === undefined && !isOnClusterNetwork) return container;
  const Networks = Object.fromEntries(
    Object.entries(engineEndpoints).map(([engineName, endpoint]) => {
      const network = names.get(engineName);
      // A network of the engine itself may have the same name.
      if (network === undefined || Object.hasOwn(engineEndpoints, network.name))
        return [engineName, endpoint];
      return [network.name, { ...withAliases(fieldsOf(endpoint)), NetworkID: network.id }];
    }),
  );
  return {
    ...container,
    ...(modeNetwork !== undefined && { HostConfig: { ...host, NetworkMode: modeNetwork.name } }),
    ...(isOnClusterNetwork && { NetworkSettings: { ...settings, Networks } }),
  };
}

function withAliases(endpoint: Fields): Fields {
  const { [ALIASES_OPTION]: stored, ...others } = fieldsOf(endpoint["DriverOpts"]);
  if (stored === undefined) return endpoint;
  const aliases = textOf(stored).split(" ");
  const shown = (name: string): unknown[] => [...new Set([aliases, endpoint[name] ?? []].flat())];
  return {
    ...endpoint,
    Aliases: shown("Aliases"),
    ...(Array.isArray(endpoint["DNSNames"]) && { DNSNames: shown("DNSNames") }),
    DriverOpts: Object.keys(others).length === 0 ? null : others,
  };
}
