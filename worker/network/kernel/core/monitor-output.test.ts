import { expect, test } from "vitest";

import { hintsAtForwarding, hintsAtHostRoutes, hintsAtLinks } from "./monitor-output.js";
import type { OverlayState } from "./parse-overlay.js";

const WANTED: OverlayState = {
  bridges: new Map(),
  tunnels: new Map(),
  forwarding: new Map([["skvx4097", new Map([["02:42:0a:f0:00:01", "192.0.2.2"]])]]),
  neighbours: new Map([["skvx4097", new Map([["10.240.0.1", "02:42:0a:f0:00:01"]])]]),
  conflictingBridges: [],
};

test.each([
  { line: "[NEIGH]10.240.0.1 dev skvx4097 lladdr 02:42:0a:f0:00:01 PERMANENT ", hint: false },
  { line: "[NEIGH]10.240.0.1 dev skvx4097 lladdr 02:42:0a:f0:00:02 PERMANENT ", hint: true },
  { line: "[NEIGH]10.240.0.9 dev skvx4097 lladdr 02:42:0a:f0:00:02 PERMANENT ", hint: true },
  { line: "[NEIGH]10.240.0.1 dev skvx4097 FAILED ", hint: false },
  { line: "[NEIGH]Deleted 10.240.0.1 dev skvx4097 FAILED ", hint: true },
  { line: "[NEIGH]Deleted 10.240.0.9 dev skvx4097 FAILED ", hint: false },
  { line: "[NEIGH]192.0.2.9 dev skvx4097 lladdr 02:42:0a:f0:00:01 REACHABLE NOARP ", hint: false },
  { line: "[NEIGH]10.240.0.5 dev skep4097 lladdr 02:42:0a:f0:00:05 STALE ", hint: false },
  { line: "[NEIGH]192.0.2.2 dev eth0 lladdr 02:42:0a:f0:00:05 STALE ", hint: false },
  { line: "[LINK]9: veth1a2b@if8: <BROADCAST,UP> mtu 1450 master skep4097 state UP", hint: false },
  { line: "[LINK]4: skep4097: <BROADCAST,UP> mtu 1450 state UP event FEATURE CHANGE", hint: false },
  { line: "[LINK]4: skep4097: <BROADCAST> mtu 1450 state DOWN", hint: true },
  { line: "[LINK]Deleted 3: skvx4097: <BROADCAST> mtu 1450", hint: true },
  { line: "[ROUTE]Deleted 10.240.0.0/24 dev skep4097 proto kernel scope link", hint: true },
])("ip monitor, $line: $hint", ({ line, hint }) => {
  expect(hintsAtLinks(`${line}\n`, WANTED)).toBe(hint);
  expect(hintsAtLinks(`[LINK]1: lo\n${line}\n`, undefined)).toBe(/skep|skvx/.test(line));
});

test.each([
  ["10.20.0.0/16 via 192.0.2.1 dev eth0", true],
  ["Deleted 10.20.0.0/16 dev wg0", true],
  ["10.20.0.0/16 dev wg0 table 52", true],
  ["fe80::/64 dev veth1a2b proto kernel metric 256", false],
  ["local 192.0.2.5 dev eth0 table local", false],
  ["10.240.0.0/24 dev skep4097", false],
])("%s is a route of the host: %s", (route, hint) => {
  expect(hintsAtHostRoutes(`[ROUTE]${route}\n[NEIGH]192.0.2.2 dev eth0\n`)).toBe(hint);
});

test("a rule for a destination changes the routes of the host", () => {
  expect(hintsAtHostRoutes("[RULE]32765:\tfrom all to 10.244.0.0/16 lookup 100\n")).toBe(true);
});

test.each([
  { line: "02:42:0a:f0:00:01 dev skvx4097 dst 192.0.2.2 self static", hint: false },
  { line: "02:42:0a:f0:00:01 dev skvx4097 dst 192.0.2.9 self static", hint: true },
  { line: "Deleted 02:42:0a:f0:00:01 dev skvx4097 dst 192.0.2.2 self static", hint: true },
  { line: "Deleted 02:42:0a:f0:00:09 dev skvx4097 dst 192.0.2.2 self static", hint: false },
  { line: "02:42:0a:f0:00:01 dev skep4097 master skep4097 permanent", hint: false },
])("bridge monitor, $line: $hint", ({ line, hint }) => {
  expect(hintsAtForwarding(`${line}\n`, WANTED)).toBe(hint);
});

test.each([
  ["Deleted 2: eth0    inet 192.0.2.50/32 scope global eth0", true],
  ["2: eth0    inet6 fd00::50/128 scope global nodad deprecated", true],
  ["7: veth1a2b    inet6 fe80::1/64 scope link", false],
  ["5: skep4097    inet 10.240.0.1/24 scope global skep4097", false],
])("%s is an address of the host: %s", (address, hint) => {
  expect(hintsAtHostRoutes(`[ADDR]${address}\n`)).toBe(hint);
});
