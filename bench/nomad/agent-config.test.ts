import { expect, test } from "vitest";

import { hostsOf } from "../../deploy/lab/layout.js";
import { agentConfig } from "./agent-config.js";

const hosts = hostsOf("/lab", 2);

test.each([
  '"fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"',
  "disable_update_check = true",
  'address = "unix:///nomad/no-consul.sock"',
  "auto_advertise = false",
  "server_auto_join = false",
  "client_auto_join = false",
  'infra_image = "skep/busybox:1"',
  "image = false",
])("neither a server nor a client of Nomad calls out: %s", (setting) => {
  for (const host of hosts) {
    const config = agentConfig({ host, servers: hosts.slice(0, 1), folder: "/nomad" });
    expect(config.split("\n").map((line) => line.trim())).toContain(setting);
  }
});
