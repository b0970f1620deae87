import { expect, test } from "vitest";

import { listenersFor, proxiedPorts } from "./proxied-ports.js";

const HOST = [
  { address: "::1", isLinkLocal: false },
  { address: "2001:db8::5", isLinkLocal: false },
  { address: "fe80::5", isLinkLocal: true },
];

test.each([
  ["tcp", undefined, ["::"]],
  ["udp", undefined, ["::1", "2001:db8::5"]],
  ["sctp", undefined, []],
  ["tcp", ["127.0.0.1"], []],
  ["udp", ["0.0.0.0"], []],
  ["tcp", ["127.0.0.1", "::1"], ["::1"]],
  ["tcp", ["::1", "0::0"], ["::"]],
  ["udp", ["2001:DB8:0::5", "2001:db8::6"], ["2001:db8::5"]],
] as const)("a %s port that is bound to %j listens on %j", (protocol, hostAddresses, expected) => {
  const port = { protocol, publishedPort: 80, ...(hostAddresses && { hostAddresses }) };
  expect(listenersFor(proxiedPorts(port), HOST).map(({ address }) => address)).toEqual(expected);
});

test("a host without IPv6 listens nowhere", () => {
  expect(listenersFor(proxiedPorts({ protocol: "tcp", publishedPort: 80 }), [])).toEqual([]);
});
