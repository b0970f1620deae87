/** Tells the interfaces of a host from those of its containers. */

/** Interfaces that come and go with containers. */
export function isEngineInterface(interfaceName: string): boolean {
  return /^(docker\d|docker_gwbridge|br-[0-9a-f]{12}|veth|sk\d|vx\d)/.test(interfaceName);
}
