import { expect, test } from "vitest";

import type { NetworkCreateRequest } from "../../../../shared/docker-api/network.js";
import type { NetworkId } from "../../../../shared/model/ids.js";
import type { Network } from "../../../../shared/model/network.js";
import type { HostRange } from "../../../networks/core/host-range.js";
import { makeNetwork } from "./network-changes.js";

const HOSTS: readonly HostRange[] = [
  { hostname: "host1", address: "10.244.0.7" },
  { hostname: "host2", route: "10.240.0.0/14" },
  { hostname: "host2", route: "192.168.0.0/16" },
];

function made(request: NetworkCreateRequest, hosts: readonly HostRange[]): Network {
  return makeNetwork({
    id: "net" as NetworkId,
    atMs: 0,
    request: { Name: "net", ...request },
    cluster: undefined,
    others: [],
    hosts,
    turn: 0,
  });
}

function subnetOf(hosts: readonly HostRange[], Subnet?: string): string | undefined {
  const request = Subnet === undefined ? {} : { IPAM: { Config: [{ Subnet }] } };
  return made(request, hosts).subnets[0]?.cidr;
}

test("subnets from the pools avoid the hosts' addresses and routes", () => {
  expect(subnetOf([])).toBe("10.240.0.0/24");
  expect(subnetOf(HOSTS)).toBe("10.244.1.0/24");
});

test.each([
  ["192.168.3.0/24", "it overlaps the route of node host2 to 192.168.0.0/16"],
  ["192.0.0.0/8", "it overlaps the route of node host2 to 192.168.0.0/16"],
  ["10.244.0.0/24", "it contains the address 10.244.0.7 of node host1"],
])("rejects the requested subnet %s: %s", (subnet, words) => {
  expect(() => subnetOf(HOSTS, subnet)).toThrow(words);
});

test.each([
  [{ IPAM: { Config: [{ Subnet: "fd00:7::/64" }] } }, ["10.240.0.0/24", "fd00:7::/64"]],
  [
    { EnableIPv6: true, IPAM: { Config: [{ Subnet: "fd00:7::/64" }, { Subnet: "10.9.0.0/24" }] } },
    ["fd00:7::/64", "10.9.0.0/24"],
  ],
])("%j has the subnets %j", (request, cidrs) => {
  expect(made(request, []).subnets.map(({ cidr }) => cidr)).toEqual(cidrs);
});

test.each([
  [{ EnableIPv6: true }, "network net needs an IPv6 subnet"],
  [
    { Ingress: true, IPAM: { Config: [{ Subnet: "fd00:7::/64" }] } },
    "the ingress network cannot have IPv6",
  ],
  [
    { IPAM: { Config: [{ Subnet: "fd00:7::/64" }, { Subnet: "fd00:8::/64" }] } },
    "network net cannot have 2 subnets: a network with IPv6 has one IPv6 and at most one IPv4 subnet",
  ],
])("rejects %j: %s", (request, words) => {
  expect(() => made(request, [])).toThrow(words);
});

test("the error for an exhausted pool names the host routes that cover it", () => {
  expect(() => subnetOf([{ hostname: "host3", route: "10.0.0.0/8" }])).toThrow(
    "are in use, by networks or by hosts (node host3 has a route to 10.0.0.0/8); specify one",
  );
});

test.each([
  [["10.240.0.0/12"], 24, "10.240.0.0/16", "10.241.0.0/24"],
  [["10.77.0.0/16"], 24, "10.77.0.0/20", "10.77.16.0/24"],
  [["fd00::/8", "10.77.0.0/16"], 24, "10.77.0.0/20", "10.77.16.0/24"],
  [["10.77.0.0/23"], 24, "10.77.0.0/24", "10.77.1.0/24"],
  [["10.77.0.0/24"], 26, "10.77.0.0/26", "10.77.0.64/26"],
  [["10.77.0.0/20", "10.78.0.0/16"], 24, "10.77.0.0/20", "10.78.0.0/24"],
])(
  "the ingress network leaves subnets of the pools %j for others",
  (addressPools, subnetBits, ingressCidr, nextCidr) => {
    const cluster = { dataPath: { addressPools, subnetBits, port: 4789 } };
    const common = { atMs: 0, cluster, hosts: [], turn: 0 };
    const id = "ingress" as NetworkId;
    const request = { Name: "ingress", Ingress: true };
    const ingress = makeNetwork({ ...common, id, request, others: [] });
    const next = makeNetwork({
      ...common,
      id: "net" as NetworkId,
      request: { Name: "net" },
      others: [ingress],
    });
    expect([ingress, next].map(({ subnets }) => subnets[0]?.cidr)).toEqual([ingressCidr, nextCidr]);
  },
);
