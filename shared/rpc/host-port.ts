/** A host address and port, for dialling and listening. */
export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** The registered port of Swarm's cluster management. */
export const CLUSTER_PORT = 2377;

/** Whether the number is a port to which a packet can be sent. */
export function isPort(port: number): boolean {
  return Number.isInteger(port) && port > 0 && port <= 65_535;
}

/** `host:port`, with brackets around an IPv6 address. */
export function formatHostPort({ host, port }: HostPort): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Parses the output of `formatHostPort`. */
export function parseHostPort(text: string): HostPort {
  const colon = text.lastIndexOf(":");
  const host = text.slice(0, colon).replace(/^\[(.*)\]$/, "$1");
  return { host, port: Number(text.slice(colon + 1)) };
}
