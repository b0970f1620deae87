import { expect, test } from "vitest";

import { usableRules } from "./remembered-rules.js";

const CALL = "-A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER";
const USERS = "-A DOCKER-USER -d 192.0.2.1/32 -i eth0 -j DROP";
const NETWORK = "-A POSTROUTING -s 10.241.0.0/24 ! -o skep4097 -j MASQUERADE";
const PORT = [
  "-A DOCKER ! -i docker0 -p tcp -m tcp --dport 8081 -j DNAT --to-destination 172.17.0.2:80",
  "-A DOCKER -d 172.17.0.2/32 ! -i docker0 -o docker0 -p tcp -m tcp --dport 80 -j ACCEPT",
];
const ALL = [CALL, USERS, NETWORK, ...PORT];
const LINKS = ["docker0", "skep4097", "veth1"];

test.each([
  ["nothing has changed", "first", LINKS, ALL, false],
  ["a container has started", "first", [...LINKS, "veth2"], ALL, false],
  ["a network is gone", "first", ["docker0", "veth1"], [CALL, USERS, ...PORT], false],
  [
    "a container was replaced",
    "first",
    ["docker0", "skep4097", "veth2"],
    [CALL, USERS, NETWORK],
    true,
  ],
  ["the host has booted", "second", LINKS, undefined, false],
])("%s", (_what, bootId, links, rules, lacksPorts) => {
  const programs = { iptables: { nat: { chains: [], rules: ALL } } };
  const usable = usableRules({ bootId: "first", links: LINKS, programs }, { bootId, links });
  expect(usable.programs.get("iptables")?.get("nat")?.rules).toEqual(rules);
  expect(usable.lacksPorts).toBe(lacksPorts);
});
