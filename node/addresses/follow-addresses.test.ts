import { expect, test } from "vitest";

import type { NodeAddresses } from "../data-folder/node-settings.js";
import type { InterfaceAddress } from "./addresses.js";
import { followAddresses } from "./follow-addresses.js";

const listen = { host: "0.0.0.0", port: 2377 };
const PINNED: NodeAddresses = {
  listen,
  advertise: { host: "10.0.0.3", port: 2377 },
  daemon: { listen },
};
const FIRST = "eth0=10.0.0.3/24";

function interfacesOf(text: string): InterfaceAddress[] {
  return text.split(" ").map((entry) => {
    const [interfaceName = "", cidr = ""] = entry.split("=");
    const family = cidr.includes(":") ? "IPv6" : "IPv4";
    return { interfaceName, cidr, address: cidr.replace(/\/.*/, ""), family, internal: false };
  });
}

/** @param starts the interfaces at each start of the node */
function after(first: NodeAddresses, starts: readonly string[]): NodeAddresses {
  return starts.reduce((stored, text) => followAddresses(stored, interfacesOf(text)), first);
}

test.each([
  ["a new lease", [FIRST, "eth0=10.0.0.33/24"], "10.0.0.33"],
  ["another subnet", [FIRST, "eth0=10.9.0.1/24 eth0=fd00::1/64 eth1=10.8.0.1/24"], "10.9.0.1"],
  ["a renamed interface", [FIRST, "ens3=10.0.0.33/24"], "10.0.0.33"],
  [
    "an address that came earlier",
    [FIRST, `${FIRST} eth0=10.0.0.4/24`, "eth0=10.0.0.4/24"],
    "10.0.0.4",
  ],
  ["a late lease", [FIRST, "eth0=169.254.1.1/16", "eth0=10.0.0.33/24"], "10.0.0.33"],
  ["a second move", [FIRST, "eth0=10.0.0.33/24", "eth0=10.0.0.4/24"], "10.0.0.4"],
  ["an address without a subnet", ["eth0=10.0.0.3/32", "eth0=10.0.0.4/32"], "10.0.0.4"],
])("a node follows %s", (_what, starts, host) => {
  expect(after(PINNED, starts).advertise).toEqual({ host, port: 2377 });
});

test.each([
  ["another one is added", [FIRST, `${FIRST} eth0=10.0.0.4/24`]],
  ["it is behind NAT", ["eth0=172.16.0.1/24", "eth0=172.16.0.2/24"]],
  ["two addresses are new", [FIRST, "eth0=10.0.0.4/24 eth0=10.0.0.5/24"]],
  ["only its public address is left", [`${FIRST} eth0=192.0.2.1/24`, "eth0=192.0.2.1/24"]],
  ["only a floating address is left", [FIRST, "eth0=10.0.0.100/32"]],
  ["DHCP does not answer", [FIRST, "eth0=169.254.1.1/16"]],
  ["its VPN is down", ["wg0=10.0.0.3/24", "eth0=192.0.2.1/24 docker0=10.0.0.1/24"]],
])("a node keeps its address if %s", (_what, starts) => {
  expect(after(PINNED, starts).advertise).toEqual(PINNED.advertise);
});

test("the addresses for listening and for the data path follow their own interfaces", () => {
  const first = { ...PINNED, listen: { host: "10.0.0.3", port: 2377 }, dataPath: "10.1.0.3" };
  const moved = after(first, [`${FIRST} eth1=10.1.0.3/24`, "eth0=10.0.0.4/24 eth1=10.1.0.5/24"]);
  expect(moved).toMatchObject({ listen: { host: "10.0.0.4" }, dataPath: "10.1.0.5" });
});
