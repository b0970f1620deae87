import { describe, expect, test } from "vitest";

import type { NodeAddresses } from "../data-folder/node-settings.js";
import type { InterfaceAddress } from "./addresses.js";
import {
  type AddressFlags,
  type AddressRequest,
  managerAdvertiseHost,
  resolveAddresses,
  updateAddresses,
} from "./resolve-addresses.js";

function on(interfaceName: string, address: string): InterfaceAddress {
  return { interfaceName, address, family: "IPv4", internal: interfaceName === "lo" };
}

const LO = on("lo", "127.0.0.1");
const ETH0 = on("eth0", "192.0.2.2");
const ETH1 = on("eth1", "198.51.100.7");
const HOST = [LO, ETH0];
const ANYWHERE = { host: "0.0.0.0", port: 2377 };
const DEFAULTS: AddressFlags = { listen: ANYWHERE, advertise: undefined };
const DOCKER_DEFAULT = "0.0.0.0:2377";

describe("at init and join", () => {
  const flags: AddressFlags = { listen: { host: "192.0.2.2", port: 4000 }, advertise: "eth1" };
  test.each<[string, AddressRequest, AddressFlags, Partial<NodeAddresses>]>([
    ["no addresses given: detected by the managers", {}, DEFAULTS, { listen: ANYWHERE }],
    [
      "the command line applies where the request has only defaults",
      { ListenAddr: DOCKER_DEFAULT, AdvertiseAddr: "", DataPathAddr: "" },
      flags,
      { listen: flags.listen, advertise: { host: "198.51.100.7", port: 4000 } },
    ],
    [
      "the request takes precedence over the command line",
      { ListenAddr: "eth0:5000", AdvertiseAddr: "203.0.113.9", DataPathAddr: "eth1" },
      flags,
      {
        listen: { host: "192.0.2.2", port: 5000 },
        advertise: { host: "203.0.113.9", port: 5000 },
        dataPath: "198.51.100.7",
      },
    ],
  ])("%s", (_case, request, daemon, expected) => {
    const { daemon: _remembered, ...settled } = resolveAddresses(request, daemon, [...HOST, ETH1]);
    expect(settled).toEqual(expected);
  });

  test.each([
    [{ ListenAddr: "nowhere:2377" }, 'invalid listen address "nowhere:2377"'],
    [{ AdvertiseAddr: "0.0.0.0" }, "advertise address must be a non-zero IP address"],
    [{ AdvertiseAddr: "eth7" }, 'invalid advertise address "eth7"'],
    [{ DataPathAddr: "0.0.0.0" }, "data path address must be a non-zero IP address"],
    [{ DataPathAddr: "192.0.2.2:4789" }, "(without a port number)"],
    [{ DataPathAddr: "eth7" }, "data path address must be"],
  ])("%j is refused", (request, message) => {
    expect(() => resolveAddresses(request, DEFAULTS, HOST)).toThrow(message);
  });
});

describe("after a restart", () => {
  const joinedWith = (request: AddressRequest, daemon = DEFAULTS): NodeAddresses =>
    resolveAddresses(request, daemon, HOST);
  const listening = (host: string, port = 2377): AddressFlags => ({
    listen: { host, port },
    advertise: undefined,
  });
  const moved = { host: "198.51.100.7", port: 2377 };

  test.each<[string, NodeAddresses, AddressFlags, Partial<NodeAddresses>]>([
    [
      "stored addresses are kept while the command line is unchanged",
      joinedWith(
        { ListenAddr: "eth0:5000", AdvertiseAddr: "203.0.113.9" },
        listening("127.0.0.1", 0),
      ),
      listening("127.0.0.1", 0),
      {
        listen: { host: "192.0.2.2", port: 5000 },
        advertise: { host: "203.0.113.9", port: 5000 },
      },
    ],
    [
      "a changed listen address applies",
      joinedWith({ ListenAddr: "eth0:5000" }),
      listening("198.51.100.7"),
      { listen: moved },
    ],
    [
      "an advertised port that was derived from the listen port follows it",
      joinedWith({ AdvertiseAddr: "203.0.113.9" }),
      listening("198.51.100.7", 4000),
      {
        listen: { host: "198.51.100.7", port: 4000 },
        advertise: { host: "203.0.113.9", port: 4000 },
      },
    ],
    [
      "an explicit advertised port is kept",
      joinedWith({ AdvertiseAddr: "203.0.113.9:80" }),
      listening("198.51.100.7", 4000),
      {
        listen: { host: "198.51.100.7", port: 4000 },
        advertise: { host: "203.0.113.9", port: 80 },
      },
    ],
    [
      "a changed advertise address applies",
      joinedWith({ AdvertiseAddr: "203.0.113.9" }),
      { listen: ANYWHERE, advertise: "198.51.100.7" },
      { listen: ANYWHERE, advertise: moved },
    ],
    [
      "a removed advertise address is removed",
      joinedWith({}, { listen: ANYWHERE, advertise: "203.0.113.9" }),
      DEFAULTS,
      { listen: ANYWHERE },
    ],
  ])("%s", (_case, before, daemon, expected) => {
    const after = updateAddresses(before, daemon, [LO, ETH1]);
    const { daemon: _remembered, ...settled } = after;
    expect(settled).toEqual(expected);
    expect(updateAddresses(after, daemon, [LO, ETH1])).toEqual(after);
  });
});

describe("managerHost", () => {
  test.each([
    ["set by the user", { listen: ANYWHERE, advertise: { host: "x", port: 1 } }, HOST, "x"],
    ["the listen address", { listen: { host: "192.0.2.9", port: 1 } }, [LO], "192.0.2.9"],
    ["the only address", { listen: ANYWHERE }, HOST, "192.0.2.2"],
    [
      "the detected address",
      { listen: ANYWHERE, found: "192.0.2.2" },
      [...HOST, ETH1],
      "192.0.2.2",
    ],
    ["the new address", { listen: ANYWHERE, found: "192.0.2.2" }, [LO, ETH1], "198.51.100.7"],
    [
      "the detected address, where several qualify",
      { listen: ANYWHERE, found: "203.0.113.9" },
      [...HOST, ETH1],
      "203.0.113.9",
    ],
  ])("%s", (_case, settled, addresses, expected) => {
    expect(managerAdvertiseHost(settled, addresses)).toBe(expected);
  });

  test("fails where several addresses qualify", () => {
    expect(() => managerAdvertiseHost({ listen: ANYWHERE }, [...HOST, ETH1])).toThrow(
      "could not choose",
    );
  });
});
