/** Tells the interfaces of a host from those of its containers. */

/** Pattern of our device names; other devices are ignored. */
export const LINK_NAME = /^(skep|skvx)\d+$/;

/** Interfaces that come and go with containers. */
export function isEngineInterface(interfaceName: string): boolean {
  const ofDocker = /^(docker\d|docker_gwbridge|br-[0-9a-f]{12}|veth)/;
  return ofDocker.test(interfaceName) || LINK_NAME.test(interfaceName);
}
