/** Chooses the VXLAN network identifier (VNI) of a new network. */
import type { Network } from "../../../shared/model/network.js";

/**
 * Skep starts this high because Docker Swarm and Calico count from 4,096, and a kernel has each VNI
 * only once per port. The networks of release 0.1.0 also have VNIs from 4,096.
 */
const VNI_MIN = 1 << 20;
/** RFC 7348 section 4: 24 bits. */
const VNI_MAX = (1 << 24) - 1;

/**
 * @param sequence the store's sequence number, which selects the first candidate. It is unique per
 *   command, so a released VNI is not reused before sixteen million commands.
 * @returns undefined if all are in use
 */
export function freeVni(networks: readonly Network[], sequence: number): number | undefined {
  const taken = new Set(networks.map(({ vni }) => vni));
  const count = VNI_MAX - VNI_MIN + 1;
  for (let tried = 0; tried <= taken.size; tried++) {
    const vni = VNI_MIN + ((sequence + tried) % count);
    if (!taken.has(vni)) return vni;
  }
  return undefined;
}
