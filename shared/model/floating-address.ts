/** Floating addresses: keepalived gives each to one of the hosts whose router is healthy. */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import type { NodeId } from "./ids.js";
import { ROUTER_MARK } from "./router.js";

/** The leader creates, changes and removes this service; clients cannot. */
export const FLOATING_SERVICE = "skep-floating-address";

export function isKeepalived(frame: Pick<ServiceFrame, "Labels" | "Name"> | undefined): boolean {
  return frame?.Name === FLOATING_SERVICE && frame.Labels?.[ROUTER_MARK] !== undefined;
}

/** The releases that read this format of the state also know floating addresses. */
export const FLOATING_FORMAT = 9;

export const DEFAULT_FLOATING_IMAGE = "osixia/keepalived:2.3.4";

/**
 * The folder in the container. The agent writes the configuration, and mounts its folder read-only.
 */
export const KEEPALIVED_FOLDER = "/etc/skep";
export const KEEPALIVED_CONFIG = "keepalived.conf";
export const VRRP_PID_FILE = "/run/vrrp.pid";

/** An address, and the hosts that elect its holder. */
export interface FloatingGroup {
  readonly address: string;
  /** The virtual router id of VRRP, from 1 to 255. */
  readonly id: number;
  readonly members: readonly FloatingMember[];
}

/** A host, with its own address in the subnet of a floating one. */
export interface FloatingMember {
  readonly nodeId: NodeId;
  readonly interfaceName: string;
  readonly address: string;
}
