/**
 * The published ports of a service that preserve client addresses: a node with tasks of the service
 * forwards their connections to these tasks only. They are set in a label of the service, because
 * every client of Docker's API can set labels, and clients that rewrite the whole spec keep them.
 */
import { portKey } from "./port-key.js";
import { type Labels, readSetting } from "./settings/setting.js";
import { PUBLISH } from "./settings/table/publish.js";

export const LOCAL_PORTS_LABEL = PUBLISH.labels.local;

export interface LocalPorts {
  has(port: { readonly published: number; readonly protocol: string }): boolean;
}

/** Reads the ports from the labels of a service. */
export function localPorts(labels: Labels | undefined): LocalPorts {
  const ports = readSetting(PUBLISH.rows.local, labels);
  return {
    has: ({ published, protocol }) =>
      ports === "all" || ports?.has(portKey(published, protocol)) === true,
  };
}
