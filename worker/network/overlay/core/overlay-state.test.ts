import * as fc from "fast-check";
import { expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import {
  HOSTS,
  macOf,
  nodeNetworksFor,
  type TestNetwork,
} from "../../../../test/network/two-hosts.js";
import type { OverlayState } from "../../kernel/core/parse-overlay.js";
import { desiredOverlay, diffOverlay, keepMtus, overlayMtu } from "./overlay-state.js";

const NOTHING: OverlayState = {
  bridges: new Map(),
  tunnels: new Map(),
  forwarding: new Map(),
  neighbours: new Map(),
  conflictingBridges: [],
};
const UNDERLAY_MTU = 1500;

function networkOf(vni: number, hosts: readonly NodeId[]): TestNetwork {
  const net = `10.250.${vni % 256}`;
  const tasks = hosts.map((nodeId, i) => ({
    taskId: `task${i}` as TestNetwork["tasks"][number]["taskId"],
    nodeId,
    address: `${net}.${i + 2}`,
  }));
  return { name: `net${vni}`, vni, kind: "overlay", net, tasks };
}

function stateOf(networks: readonly TestNetwork[]): OverlayState {
  return desiredOverlay(nodeNetworksFor(HOSTS[0].nodeId, networks), UNDERLAY_MTU);
}

test("only remote tasks and gateways have entries", () => {
  const { forwarding, neighbours } = stateOf([networkOf(4097, [HOSTS[0].nodeId, HOSTS[1].nodeId])]);
  expect([...forwarding.keys(), ...neighbours.keys()]).toEqual(["skvx4097", "skvx4097"]);
  expect([...(forwarding.get("skvx4097") ?? [])]).toEqual([
    [macOf("10.250.1.252"), "192.0.2.2"],
    [macOf("10.250.1.3"), "192.0.2.2"],
  ]);
  expect([...(neighbours.get("skvx4097") ?? [])]).toEqual([
    ["10.250.1.252", macOf("10.250.1.252")],
    ["10.250.1.3", macOf("10.250.1.3")],
  ]);
});

test.each([
  [{}, "192.0.2.1", 1500, 1450],
  [{}, "2001:db8::1", 1500, 1430],
  [{}, "192.0.2.1", 9001, 1450],
  [{}, "192.0.2.1", 1420, 1370],
  [{ mtu: 1300 }, "192.0.2.1", 1500, 1250],
  [{ mtu: 9001 }, "192.0.2.1", 9001, 8951],
  [{ mtu: 9000 }, "192.0.2.1", 1500, 1450],
  [{ encryption: "esp" as const }, "192.0.2.1", 1500, 1413],
  [{ encryption: "esp" as const, mtu: 9001 }, "2001:db8::1", 9001, 8894],
])("a network with %o over %s with %i has an MTU of %i", (network, address, underlayMtu, mtu) => {
  expect(overlayMtu(network, { underlay: { address, port: 4789 } }, underlayMtu)).toBe(mtu);
});

test("an existing network keeps a larger MTU that its containers use, if the link has it", () => {
  const wanted = stateOf([networkOf(4097, [])]);
  const withMtu = (mtu: number): OverlayState => ({
    ...wanted,
    bridges: new Map([...wanted.bridges].map(([name, link]) => [name, { ...link, mtu }])),
    tunnels: new Map([...wanted.tunnels].map(([name, link]) => [name, { ...link, mtu }])),
  });
  expect(keepMtus(withMtu(8951), wanted, 8951)).toEqual(withMtu(8951));
  expect(keepMtus(withMtu(8951), wanted, 1450)).toEqual(wanted);
  expect(keepMtus(withMtu(1400), wanted, 8951)).toEqual(wanted);
});

test("packets of an encrypted network leave from a port of their own", () => {
  const { links } = diffOverlay(NOTHING, stateOf([{ ...networkOf(4097, []), encryption: "esp" }]));
  expect(links).toContain(
    "link add skvx4097 type vxlan id 4097 dstport 4789 srcport 478 479 local 192.0.2.1 nolearning proxy",
  );
});

test("a device with different immutable properties is recreated with its entries", () => {
  const wanted = stateOf([networkOf(4097, [HOSTS[1].nodeId])]);
  const [name, tunnel] = [...wanted.tunnels][0] ?? ["", undefined];
  const present = {
    ...wanted,
    tunnels: new Map(tunnel && [[name, { ...tunnel, local: "192.0.2.7" }]]),
  };
  const { links, forwarding, neighbours } = diffOverlay(present, wanted);
  expect(links).toEqual([
    "link delete skvx4097",
    "link add skvx4097 type vxlan id 4097 dstport 4789 local 192.0.2.1 nolearning proxy",
    'link set skvx4097 alias "skep network id-of-net4097"',
    "link set skvx4097 mtu 1450",
    "link set skvx4097 master skep4097",
    "link set skvx4097 up",
  ]);
  expect([forwarding.length, neighbours.length]).toEqual([2, 2]);
});

test("devices without our alias are kept, whatever their name", () => {
  const wanted = stateOf([networkOf(4097, [])]);
  const foreign = [...wanted.bridges.values()].map(
    (link) => ["skep9", { ...link, alias: "" }] as const,
  );
  const present = { ...wanted, bridges: new Map([...wanted.bridges, ...foreign]) };
  expect(diffOverlay(present, wanted).links).toEqual([]);
  expect(diffOverlay(present, NOTHING).links).toEqual([
    "link delete skvx4097",
    "link delete skep4097",
  ]);
});

const arbitraryState = fc
  .uniqueArray(
    fc.record({
      vni: fc.integer({ min: 4096, max: 4100 }),
      hosts: fc.array(fc.constantFrom(...HOSTS.map(({ nodeId }) => nodeId)), { maxLength: 4 }),
    }),
    { selector: ({ vni }) => vni },
  )
  .map((networks) => stateOf(networks.map(({ vni, hosts }) => networkOf(vni, hosts))));

test("a change leads from any state to any other with the minimum of commands", async () => {
  await fc.assert(
    fc.property(arbitraryState, arbitraryState, (before, after) => {
      const change = diffOverlay(before, after);
      // Deleting a device deletes its entries, and a new one has none.
      const entries = new Map(
        [...after.tunnels.keys()].map((name) => [name, new Map(before.forwarding.get(name))]),
      );
      for (const line of change.forwarding.filter((one) => one.includes(" self"))) {
        const [, verb, mac = "", , device = "", , host = ""] = line.split(" ");
        const on = entries.get(device);
        expect(on?.get(mac) === host).toBe(verb === "del");
        if (verb === "del") on?.delete(mac);
        else on?.set(mac, host);
      }
      expect(entries).toEqual(after.forwarding);
      expect(diffOverlay(after, after)).toEqual({ links: [], forwarding: [], neighbours: [] });
    }),
  );
});
