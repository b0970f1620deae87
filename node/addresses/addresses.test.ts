import { describe, expect, test } from "vitest";

import { formatHostPort } from "../../shared/rpc/host-port.js";
import {
  chooseAdvertiseHost,
  completeRemoteAddress,
  type InterfaceAddress,
  interfaceAddresses,
  parseAddress,
  parseAdvertiseAddress,
  parseDataPathAddress,
  parseMetricsAddress,
  selfAddress,
} from "./addresses.js";

const lo: InterfaceAddress = {
  interfaceName: "lo",
  address: "127.0.0.1",
  family: "IPv4",
  internal: true,
};
const eth0: InterfaceAddress = {
  interfaceName: "eth0",
  address: "192.0.2.2",
  family: "IPv4",
  internal: false,
};
const eth0v6: InterfaceAddress = {
  interfaceName: "eth0",
  address: "fd00::2",
  family: "IPv6",
  internal: false,
};
const eth1: InterfaceAddress = {
  interfaceName: "eth1",
  address: "198.51.100.7",
  family: "IPv4",
  internal: false,
};
const docker0: InterfaceAddress = {
  interfaceName: "docker0",
  address: "172.17.0.1",
  family: "IPv4",
  internal: false,
};

describe("chooseAdvertiseHost", () => {
  test.each([
    ["the only external address", [lo, eth0, eth0v6], "192.0.2.2"],
    ["an engine's bridge does not count", [lo, eth0, docker0], "192.0.2.2"],
    ["nor does that of an overlay", [eth0, { ...eth1, interfaceName: "skep4097" }], "192.0.2.2"],
    ["nor does its VXLAN device", [eth0, { ...eth1, interfaceName: "skvx4097" }], "192.0.2.2"],
    ["loopback, without an external interface", [lo, docker0], "127.0.0.1"],
  ])("%s", (_, addresses, expected) => {
    expect(chooseAdvertiseHost(addresses)).toBe(expected);
  });

  test("several candidates are an error that names them", () => {
    expect(() => chooseAdvertiseHost([lo, eth0, eth1])).toThrow(
      "could not choose an IP address to advertise since this system has multiple addresses on different interfaces " +
        "(192.0.2.2 on eth0 and 198.51.100.7 on eth1)",
    );
  });
});

describe("parseAddress", () => {
  test.each([
    ["10.0.0.1", "10.0.0.1:2377"],
    ["10.0.0.1:4000", "10.0.0.1:4000"],
    ["eth0", "192.0.2.2:2377"],
    ["eth0:4000", "192.0.2.2:4000"],
    ["[fd00::9]:4000", "[fd00::9]:4000"],
    ["[fd00::9]", "[fd00::9]:2377"],
  ])("%s is %s", (text, expected) => {
    expect(formatHostPort(parseAddress("advertise address", text, [lo, eth0v6, eth0]))).toBe(
      expected,
    );
  });

  test.each([
    ["10.0.0.1", "10.0.0.1:4789"],
    ["[fd00::9]", "[fd00::9]:4789"],
    ["fd00::9", "[fd00::9]:4789"],
    ["eth0:2377", "192.0.2.2:2377"],
  ])("%s is %s with another default port", (text, expected) => {
    const parsed = parseAddress("advertise address", text, [lo, eth0], 4789);
    expect(formatHostPort(parsed)).toBe(expected);
  });

  test("a manager address is completed with the default port", () => {
    expect(completeRemoteAddress("10.0.0.1")).toBe("10.0.0.1:2377");
    expect(completeRemoteAddress("fd00::9")).toBe("[fd00::9]:2377");
    expect(() => completeRemoteAddress("manager.example")).toThrow(
      'invalid remote address "manager.example"',
    );
  });

  test.each(["0.0.0.0", "::", "[::]:4000", "0:0::0", "0.0.0.0:4000"])(
    "%s cannot be advertised",
    (text) => {
      expect(() => parseAdvertiseAddress(text, [lo, eth0], 2377)).toThrow("non-zero IP address");
    },
  );

  test.each([
    ["0.0.0.0", "127.0.0.1:4000"],
    ["::", "[::1]:4000"],
    ["192.0.2.2", "192.0.2.2:4000"],
    ["::1", "[::1]:4000"],
  ])("a host that listens on %s reaches itself at %s", (host, own) => {
    expect(formatHostPort(selfAddress({ host, port: 4000 }))).toBe(own);
  });

  test.each(["", "nowhere", "10.0.0.1:99999", "a:b:c"])(
    "%j is an error that quotes the text",
    (text) => {
      expect(() => parseAddress("listen address", text, [lo, eth0])).toThrow(
        `invalid listen address "${text}"`,
      );
    },
  );
});

describe("parseMetricsAddress", () => {
  test.each([
    ["9323", "127.0.0.1:9323"],
    [":9400", "127.0.0.1:9400"],
    ["192.0.2.2:9400", "192.0.2.2:9400"],
    ["192.0.2.2", "192.0.2.2:9323"],
    ["eth0:9400", "192.0.2.2:9400"],
    ["0.0.0.0:9323", "0.0.0.0:9323"],
    ["[::1]:9323", "[::1]:9323"],
  ])("%s is %s", (text, expected) => {
    expect(formatHostPort(parseMetricsAddress(text, [lo, eth0]))).toBe(expected);
  });

  test.each(["", "metrics.example:9323", ":65536", "127.0.0.1:x"])("%j is refused", (text) => {
    expect(() => parseMetricsAddress(text, [lo, eth0])).toThrow("invalid metrics address");
  });
});

test("a floating address is never chosen, unlike the only address of an interface", () => {
  const listed = (...cidrs: string[]) =>
    interfaceAddresses({
      eth0: cidrs.map((cidr) => ({
        cidr,
        address: cidr.split("/")[0]!,
        family: cidr.includes(":") ? "IPv6" : "IPv4",
        internal: false,
        mac: "",
        netmask: "",
        scopeid: 0,
      })),
    });
  expect(chooseAdvertiseHost(listed("10.0.0.50/32", "10.0.0.1/24"))).toBe("10.0.0.1");
  expect(chooseAdvertiseHost(listed("10.0.0.50/32"))).toBe("10.0.0.50");
  const ipv6 = listed("fd00::50/128", "fd00::1/64");
  expect(parseAdvertiseAddress("eth0", ipv6, 2377).host).toBe("fd00::1");
  expect(parseDataPathAddress("eth0", ipv6)).toBe("fd00::1");
});
