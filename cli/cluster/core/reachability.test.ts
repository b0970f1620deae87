import { expect, test } from "vitest";

import { type Arrived, candidateAddresses, evaluateProbes } from "./reachability.js";

const INTERFACES = [
  { name: "eth0", address: "203.0.113.1" },
  { name: "vpn", address: "100.64.0.1" },
  { name: "eth1", address: "10.0.0.1" },
  { name: "eth2", address: "169.254.0.1" },
];

test.each([
  [undefined, ["10.0.0.1", "100.64.0.1", "203.0.113.1"]],
  ["eth0", ["203.0.113.1"]],
  ["100.64.0.0/24", ["100.64.0.1"]],
  ["10.0.0.1", ["10.0.0.1"]],
  ["eth9", []],
])("with --advertise-addr %s, the candidates are %j", (wanted, addresses) => {
  expect(candidateAddresses(INTERFACES, wanted)).toEqual(addresses);
});

const HOSTS = [1, 2, 3].map((n) => ({
  label: `h${n}`,
  candidates: [`10.0.0.${n}`, `203.0.113.${n}`],
}));
const evaluate = (arrived: Arrived) => evaluateProbes(HOSTS, ["2377/tcp", "4789/udp"], arrived);

test("hosts with a public and a private address use the private one", () => {
  expect(evaluate(() => true)).toEqual({
    addresses: ["10.0.0.1", "10.0.0.2", "10.0.0.3"],
    problems: [],
  });
});

test("a host outside the private network makes all use their public address", () => {
  const { addresses, problems } = evaluate(
    ({ address, from, to }) => !address.startsWith("10.") || (from < 2 && to < 2),
  );
  expect([addresses, problems]).toEqual([["203.0.113.1", "203.0.113.2", "203.0.113.3"], []]);
});

test("a blocked port is reported, and does not move the cluster to the internet", () => {
  const { addresses, problems } = evaluate(
    ({ address, from, port }) => !(from === 0 && address === "10.0.0.3" && port === "4789/udp"),
  );
  expect(addresses[2]).toBe("10.0.0.3");
  expect(problems).toEqual([
    "h1 cannot reach h3 at 10.0.0.3 on 4789/udp: allow this port from 10.0.0.1 in the firewall of h3, and in that of your provider",
  ]);
});

test("a host that nothing reaches is reported with all its addresses", () => {
  const { problems } = evaluate(({ to }) => to !== 1);
  expect(problems).toHaveLength(2);
  expect(problems[0]).toMatch(/on 2377\/tcp, 4789\/udp: .*addresses are 10.0.0.2, 203.0.113.2/);
});
