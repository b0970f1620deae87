/** The configuration of keepalived for one host. It needs release 2.3.2, for a check more than once a second. */
import type { FloatingGroup } from "../../../../shared/model/floating-address.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import { HEALTH_CHECK_ADDRESS } from "../../../../shared/model/isolation.js";
import { isIpv6 } from "../../../../shared/model/node-networks.js";
import { HEALTH_PATH } from "../../../../shared/model/router.js";

/**
 * A host that loses its peers announces the address until its router turns unhealthy. The holder cannot
 * notice that, so it repeats its own announcement every second. A new holder begins these repeats only after
 * `vrrp_garp_master_delay`, whose default is 5 s.
 */
const GLOBALS = `global_defs {
  vrrp_version 3
  vrrp_garp_master_delay 0
  vrrp_garp_master_refresh 1
  script_user root
  enable_script_security
  max_auto_priority -1
}`;

/** A reload of Caddy can break one check, and a busy Caddy answers late. Neither is a failure. */
const HEALTH_CHECK = `vrrp_script router {
  script "wget -q -O /dev/null http://${HEALTH_CHECK_ADDRESS}${HEALTH_PATH}"
  interval 0.25
  timeout 3
  fall 2
  rise 4
  init_fail
}`;

/** Another host takes over after three to four of these periods. */
const ADVERTISEMENT_S = 0.5;
/** VRRP reserves the priority 255 for a host that owns the address. */
const PRIORITY_MAX = 254;

export function keepalivedConfig(groups: readonly FloatingGroup[], nodeId: NodeId): string {
  const instances = groups
    .map((group) => instanceOf(group, nodeId))
    .filter((instance) => instance !== undefined);
  return [GLOBALS, ...(instances.length > 0 ? [HEALTH_CHECK] : []), ...instances, ""].join("\n");
}

/** The addresses of a configuration, as arguments of `ip address delete`. */
export function configuredAddresses(config: string): string[] {
  return config.match(/\S+\/\d+ dev \S+/g) ?? [];
}

function instanceOf({ address, id, members }: FloatingGroup, nodeId: NodeId): string | undefined {
  const rank = members.findIndex((member) => member.nodeId === nodeId);
  const own = members[rank];
  if (own === undefined) return undefined;
  const peers = new Set(
    members.map((member) => member.address).filter((address) => address !== own.address),
  );
  // If it had no peer, keepalived would use multicast, and disturb other users of the id.
  if (peers.size === 0) peers.add(address);
  // The wait before a takeover depends on the priority, so hosts with distant ones do not act at once.
  const priority = PRIORITY_MAX - Math.floor((rank * PRIORITY_MAX) / members.length);
  // These forms keep the kernel from choosing the address as the source of a connection.
  const assignment = isIpv6(address)
    ? `${address}/128 dev ${own.interfaceName} preferred_lft 0`
    : `${address}/32 dev ${own.interfaceName}`;
  return `vrrp_instance ${address} {
  interface ${own.interfaceName}
  virtual_router_id ${id}
  state BACKUP
  nopreempt
  priority ${priority}
  advert_int ${ADVERTISEMENT_S}
  unicast_src_ip ${own.address}
  unicast_peer {
    ${[...peers].join("\n    ")}
  }
  virtual_ipaddress {
    ${assignment}
  }
  track_script {
    router
  }
}`;
}
