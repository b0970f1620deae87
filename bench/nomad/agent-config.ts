/**
 * The configuration of a Nomad agent on a host of a laboratory: the defaults of Nomad 1.11, without
 * anything that calls out.
 */
import { join } from "node:path";

import type { LabHost } from "../../deploy/lab/layout.js";
import { IMAGE } from "../../deploy/provision/image.mjs";

/** Durations in Go's notation. */
export interface Heartbeats {
  /** A client waits between this time and twice as long after each heartbeat. */
  readonly minTtl: string;
  /** A node is down when its heartbeat is this late. */
  readonly grace: string;
  /** The time that a new leader gives every node for its first heartbeat. */
  readonly failoverTtl: string;
  /** The period of pings on each connection. */
  readonly keepAlive: string;
  /** A connection is closed when a ping has no answer for this time. */
  readonly writeTimeout: string;
}

/**
 * Derived from Nomad's source for the pause of 2 s that Skep's leader survives in `steady`: the
 * grace and the timeout of pings must be longer than that pause. After the loss of the leader, a
 * client needs the timeout of a ping and up to 2 s for its retry, besides the election.
 */
export const SHORT_HEARTBEATS: Heartbeats = {
  minTtl: "250ms",
  grace: "2500ms",
  failoverTtl: "10s",
  keepAlive: "500ms",
  writeTimeout: "2500ms",
};

export interface AgentOptions {
  readonly host: LabHost;
  readonly servers: readonly LabHost[];
  readonly folder: string;
  /** Default: those of Nomad. */
  readonly heartbeats?: Heartbeats | undefined;
}

/**
 * - Every host is a client, because Skep's managers run tasks too.
 * - The denied fingerprinters ask the metadata addresses of clouds, Consul and Vault.
 * - An agent polls Consul's version whatever is switched off, so that address leads nowhere.
 * - Nomad pulls only images that are missing, so it must not remove any.
 */
export function agentConfig({ folder, heartbeats, host, servers }: AgentOptions): string {
  const addresses = JSON.stringify(servers.map(({ address }) => address));
  return `
name = "${host.name}"
data_dir = "${join(folder, "data")}"
bind_addr = "${host.address}"
disable_update_check = true
consul {
  address = "unix://${join(folder, "no-consul.sock")}"
  auto_advertise = false
  server_auto_join = false
  client_auto_join = false
}
server {
  enabled = ${String(servers.includes(host))}
  bootstrap_expect = ${servers.length}
  server_join {
    retry_join = ${addresses}
    retry_interval = "1s"
  }
  ${heartbeats === undefined ? "" : serverTimers(heartbeats)}
}
${heartbeats === undefined ? "" : rpcTimers(heartbeats)}
client {
  enabled = true
  servers = ${addresses}
  network_interface = "eth0"
  options {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"
    "driver.allowlist" = "docker"
  }
}
plugin "docker" {
  config {
    endpoint = "unix://${host.dockerSocket}"
    infra_image = "${IMAGE}"
    gc {
      image = false
    }
  }
}
`;
}

function serverTimers({ failoverTtl, grace, minTtl }: Heartbeats): string {
  return `min_heartbeat_ttl = "${minTtl}"
  heartbeat_grace = "${grace}"
  failover_heartbeat_ttl = "${failoverTtl}"`;
}

function rpcTimers({ keepAlive, writeTimeout }: Heartbeats): string {
  return `rpc {
  keep_alive_interval = "${keepAlive}"
  connection_write_timeout = "${writeTimeout}"
}`;
}
