import { expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import { nodeNetworksFor, type TestNetwork } from "../../../../test/network/two-hosts.js";
import { firewallChanges } from "./host-firewall.js";

const NET: TestNetwork = { name: "n", vni: 4097, kind: "ingress", net: "10.1.0", tasks: [] };
const { networks } = nodeNetworksFor("node1" as NodeId, [NET]);
const TWO_SUBNETS = networks.map((network) => {
  const further = { cidr: "10.2.0.0/24", gateway: "10.2.0.1" };
  return { ...network, subnets: [...network.subnets, further] };
});

const OPEN_INPUT = "-P INPUT ACCEPT";
const DOCKERS = [
  OPEN_INPUT,
  "-P FORWARD DROP",
  "-A FORWARD -j DOCKER-USER",
  "-A FORWARD -j DOCKER-FORWARD",
];
const RULES = [
  "-A SKEP-FORWARD -i skep+ -o skep+ -j ACCEPT",
  "-A SKEP-FORWARD -o skep+ -m conntrack --ctstate DNAT --ctdir ORIGINAL -j ACCEPT",
  "-A SKEP-FORWARD -i skep+ -m conntrack --ctstate DNAT --ctdir REPLY -j ACCEPT",
];
const CREATED = [":SKEP-FORWARD - [0:0]", ...RULES];
const JUMP = "-A FORWARD -j SKEP-FORWARD";

test.each([
  ["after the user's rules and before Docker's", DOCKERS, 2],
  ["last, without Docker", [OPEN_INPUT, "-P FORWARD DROP", "-A FORWARD -j ufw-user-forward"], 2],
  [
    "before a final rule that rejects everything",
    [
      OPEN_INPUT,
      "-P FORWARD ACCEPT",
      "-A FORWARD -i a -j DROP",
      "-A FORWARD -j REJECT --reject-with icmp",
    ],
    2,
  ],
])("our chain is called %s", (_what, listing, place) => {
  const commands = [...CREATED, `-I FORWARD ${place} -j SKEP-FORWARD`];
  expect(firewallChanges("filter", listing, networks)).toEqual(commands);
});

test("nothing changes if our chain is in place, and one that was moved returns", () => {
  const [input = "", policy = "", user = "", dockers = ""] = DOCKERS;
  const inPlace = [input, policy, "-N SKEP-FORWARD", user, JUMP, dockers, ...RULES];
  expect(firewallChanges("filter", inPlace, networks)).toEqual([]);
  const moved = [input, policy, "-N SKEP-FORWARD", user, dockers, JUMP, ...RULES];
  expect(firewallChanges("filter", moved, networks)).toEqual([
    ...CREATED,
    "-D FORWARD -j SKEP-FORWARD",
    "-I FORWARD 2 -j SKEP-FORWARD",
  ]);
  expect(firewallChanges("filter", inPlace, [])).toEqual([
    "-D FORWARD -j SKEP-FORWARD",
    "-F SKEP-FORWARD",
    "-X SKEP-FORWARD",
  ]);
});

test("a firewall that drops nothing is left alone", () => {
  expect(firewallChanges("filter", [OPEN_INPUT, "-P FORWARD ACCEPT"], networks)).toEqual([]);
});

test("DNS queries are accepted first where the host's firewall drops what comes in", () => {
  const ufw = ["-P INPUT DROP", "-P FORWARD ACCEPT", "-A INPUT -j ufw-before-input"];
  const rules = ["udp", "tcp"].map(
    (protocol) => `-A SKEP-INPUT -i skep+ -p ${protocol} -m ${protocol} --dport 61053 -j ACCEPT`,
  );
  expect(firewallChanges("filter", ufw, networks)).toEqual([
    ":SKEP-INPUT - [0:0]",
    ...rules,
    "-I INPUT 1 -j SKEP-INPUT",
  ]);
  const [incoming = "", ...others] = ufw;
  const inPlace = [incoming, "-N SKEP-INPUT", "-A INPUT -j SKEP-INPUT", ...others, ...rules];
  expect(firewallChanges("filter", inPlace, networks)).toEqual([]);
});

test("rules that release 0.1.0 wrote into the user's chain are deleted", () => {
  const [rule, users] = [
    `DOCKER-USER -o skep4096 -m comment --comment "skep ingress" -j ACCEPT`,
    "-A DOCKER-USER -i eth0 -j DROP",
  ];
  const changes = firewallChanges("filter", [...DOCKERS, `-A ${rule}`, users], networks);
  expect(changes.at(-1)).toBe(`-D ${rule}`);
  expect(changes.join()).not.toContain("eth0");
});

test("only a network with several subnets needs direct access to be accepted", () => {
  expect(firewallChanges("raw", [], networks)).toEqual([]);
  expect(firewallChanges("raw", [], TWO_SUBNETS)).toEqual([
    ":SKEP-DIRECT - [0:0]",
    "-A SKEP-DIRECT -d 10.1.0.0/24 -i skep4097 -j ACCEPT",
    "-A SKEP-DIRECT -d 10.2.0.0/24 -i skep4097 -j ACCEPT",
    "-I PREROUTING 1 -j SKEP-DIRECT",
  ]);
});
