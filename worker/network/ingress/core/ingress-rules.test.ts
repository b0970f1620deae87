import { expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import type { IngressPort } from "../../../../shared/model/node-networks.js";
import { HOSTS, nodeNetworksFor, type TestNetwork } from "../../../../test/network/two-hosts.js";
import { PROXY_TARGET } from "../../ipv6/core/proxied-ports.js";
import { hostTable, hostTable6, removedPortBackends } from "./ingress-rules.js";

const [HOST1, HOST2] = HOSTS;
const INGRESS: TestNetwork = {
  name: "ingress",
  vni: 4096,
  kind: "ingress",
  net: "10.240.0",
  tasks: [],
};
const ON_1 = { address: "10.240.0.5", nodeId: HOST1.nodeId };
const ON_2 = { address: "10.240.0.6", nodeId: HOST2.nodeId };

function portOf(change: Partial<IngressPort>): IngressPort {
  const backends = [ON_2, ON_1];
  return {
    protocol: "tcp",
    publishedPort: 80,
    targetPort: 8080,
    spread: "cluster",
    backends,
    ...change,
  };
}

function rulesOf(nodeId: NodeId, port: IngressPort): readonly string[] | undefined {
  const { chains } = hostTable(nodeNetworksFor(nodeId, [INGRESS], [port]), nodeId);
  return chains.get(`${port.protocol}_${port.publishedPort}`)?.rules;
}

test.each([
  [
    "is balanced over all its tasks",
    {},
    "meta l4proto tcp dnat to numgen inc mod 2 map { 0 : 10.240.0.5, 1 : 10.240.0.6 } : 8080",
  ],
  [
    "has no balancing with a single task",
    { backends: [ON_2] },
    "meta l4proto tcp dnat to 10.240.0.6 : 8080",
  ],
  [
    "uses only tasks of this node if it is to keep the client's address",
    { spread: "local" },
    "meta l4proto tcp dnat to 10.240.0.5 : 8080",
  ],
  [
    "uses tasks of other nodes if this node has none",
    { spread: "local", backends: [ON_2] },
    "meta l4proto tcp dnat to 10.240.0.6 : 8080",
  ],
] as const)("a published port %s", (_what, change, rule) => {
  expect(rulesOf(HOST1.nodeId, portOf(change))).toEqual([rule]);
});

test("a port without backends has no rule", () => {
  const state = nodeNetworksFor(HOST1.nodeId, [INGRESS], [portOf({ backends: [] })]);
  const { chains, sets } = hostTable(state, HOST1.nodeId);
  expect(chains.has("tcp_80")).toBe(false);
  expect(sets.get("ports")?.elements.size).toBe(0);
});

test.each([
  [HOST1.nodeId, [ON_1, ON_2], ["80"]],
  [HOST2.nodeId, [ON_1], []],
] as const)(
  "on %s, the client's address is kept only if its own tasks serve",
  (nodeId, backends, kept) => {
    const state = nodeNetworksFor(nodeId, [INGRESS], [portOf({ spread: "local", backends })]);
    const { sets } = hostTable(state, nodeId);
    expect([...(sets.get("kept_tcp")?.elements.keys() ?? [])]).toEqual(kept);
    expect(sets.get("kept_udp")?.elements.size).toBe(0);
  },
);

test("only UDP flows to removed backends are lost", () => {
  const before = [portOf({}), portOf({ protocol: "udp" })];
  const after = [portOf({ backends: [] }), portOf({ protocol: "udp", backends: [ON_1] })];
  expect(removedPortBackends(before, after)).toEqual([
    { publishedPort: 80, backend: "10.240.0.6" },
  ]);
  expect(removedPortBackends(after, before)).toEqual([]);
});

test.each([
  [["10.240.1.0/24"], "open", [`ip saddr { 10.240.1.0/24 } oifname != "skep4097" masquerade`]],
  [["fd00::/64"], "open", []],
  [
    ["10.240.1.0/24", "fd00::/64"],
    "open",
    [`ip saddr { 10.240.1.0/24 } oifname != "skep4097" masquerade`],
  ],
  [
    ["10.240.1.0/24", "10.240.2.0/24"],
    "open",
    [`ip saddr { 10.240.1.0/24, 10.240.2.0/24 } oifname != "skep4097" masquerade`],
  ],
  [["10.240.1.0/24", "10.240.2.0/24"], "closed", []],
] as const)("a network with the subnets %j, %s, is masqueraded by %j", (cidrs, exit, rules) => {
  const front = { ...INGRESS, name: "front", vni: 4097, kind: "overlay" } as const;
  const state = nodeNetworksFor(HOST1.nodeId, [INGRESS, front]);
  const networks = state.networks.map((network) => {
    const subnets = cidrs.map((cidr) => ({ cidr, gateway: cidr }));
    return network.vni === 4097 ? { ...network, exit, subnets } : network;
  });
  const { chains } = hostTable({ ...state, networks }, HOST1.nodeId);
  const all = chains.get("outbound")?.rules ?? [];
  expect(all.filter((rule) => rule.includes("skep4097"))).toEqual(rules);
});

test("packets of encrypted networks are dropped if they are not encrypted", () => {
  const encrypted = { ...INGRESS, name: "vault", vni: 4097, encryption: "esp" } as const;
  const { chains } = hostTable(nodeNetworksFor(HOST1.nodeId, [INGRESS, encrypted]), HOST1.nodeId);
  const match = "udp dport 4789 @th,96,24 { 4097 }";
  expect(chains.get("input")?.rules).toContain(`${match} meta ipsec missing drop`);
  expect(chains.get("encrypted")?.rules).toEqual([`${match} rt ipsec missing drop`]);
  const underlay = { address: "fd00::1", port: 4789 };
  const node = { ...nodeNetworksFor(HOST1.nodeId, [INGRESS, encrypted]), underlay };
  expect(JSON.stringify([...hostTable(node, HOST1.nodeId).chains])).not.toContain("ipsec");
  expect(hostTable6(node).chains.get("input")?.rules).toEqual([
    "udp dport 4789 @th,96,24 { 4096, 4097 } ip6 saddr != @peers drop",
    `${match} meta ipsec missing drop`,
  ]);
  expect(hostTable6(node).chains.get("encrypted")?.rules).toEqual([
    `${match} rt ipsec missing drop`,
  ]);
  const others = hostTable(nodeNetworksFor(HOST1.nodeId, [INGRESS]), HOST1.nodeId);
  expect(JSON.stringify([...others.chains])).not.toContain("ipsec");
});

test("a port of skepd is not redirected, although a stored service publishes it", () => {
  const ports = [2377, 80].map((publishedPort) => portOf({ publishedPort }));
  const node = nodeNetworksFor(HOST1.nodeId, [INGRESS], ports);
  const vxlan = portOf({ protocol: "udp", publishedPort: node.underlay.port });
  const { sets } = hostTable({ ...node, ports: [...ports, vxlan] }, HOST1.nodeId, ["2377/tcp"]);
  expect([...(sets.get("ports")?.elements.values() ?? [])]).toEqual(["goto tcp_80"]);
});

test.each([
  [["127.0.0.1"], ["ip daddr 127.0.0.1 "]],
  [
    ["127.0.0.1", "::1"],
    ["ip daddr 127.0.0.1 ", `ip daddr ${PROXY_TARGET} `],
  ],
  [["0.0.0.0"], [""]],
])("a port that is bound to %j has rules for %j", (hostAddresses, matches) => {
  expect(rulesOf(HOST1.nodeId, portOf({ backends: [ON_2], hostAddresses }))).toEqual(
    matches.map((match) => `${match}meta l4proto tcp dnat to 10.240.0.6 : 8080`),
  );
});
