/** Reads the requests under way from Caddy's list of upstreams. */

export const UPSTREAMS_PATH = "/reverse_proxy/upstreams";

export interface ListedUpstream {
  /** `ADDRESS:PORT`. For streams, the port has a zero in front. */
  readonly address: string;
  readonly num_requests: number;
}

/**
 * Caddy lists a port several times: once with all of its requests, and again for each spelling with a part of
 * them. So the highest entry of a port counts.
 * @returns the requests to each task that has any, by its address
 */
export function requestsByAddress(upstreams: readonly ListedUpstream[]): Map<string, number> {
  const byPort = new Map<string, number>();
  for (const { address, num_requests: requests } of upstreams) {
    const port = address.replace(/:0+(?=\d+$)/, ":");
    if (requests > (byPort.get(port) ?? 0)) byPort.set(port, requests);
  }
  const byAddress = new Map<string, number>();
  for (const [port, requests] of byPort) {
    const address = port.replace(/:\d+$/, "");
    byAddress.set(address, (byAddress.get(address) ?? 0) + requests);
  }
  return byAddress;
}
