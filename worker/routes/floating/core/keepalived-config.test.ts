import { expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import { configuredAddresses, keepalivedConfig } from "./keepalived-config.js";

const member = (id: string, address: string) => ({
  nodeId: id as NodeId,
  interfaceName: `eth-${id}`,
  address,
});
const GROUPS = [
  { address: "10.0.0.50", id: 50, members: [member("a", "10.0.0.1"), member("b", "10.0.0.2")] },
  { address: "fd00::50", id: 80, members: [member("a", "fd00::1")] },
];

test.each([
  ["a", ["10.0.0.50/32 dev eth-a", "fd00::50/128 dev eth-a"], ["10.0.0.2", "fd00::50"]],
  ["b", ["10.0.0.50/32 dev eth-b"], ["10.0.0.1"]],
  ["c", [], []],
])("host %s has the addresses %j, each with a unicast peer", (id, addresses, peers) => {
  const config = keepalivedConfig(GROUPS, id as NodeId);
  expect(configuredAddresses(config)).toEqual(addresses);
  expect([...config.matchAll(/unicast_peer \{([^}]*)/g)].map(([, text]) => text?.trim())).toEqual(
    peers,
  );
});

// The former holder of a partition can announce the address after the new one, and neighbours keep the last.
test("a new holder repeats its announcement within a second", () => {
  const config = keepalivedConfig(GROUPS, "a" as NodeId);
  const seconds = (setting: string, keepalivedDefault: number): number =>
    Number(new RegExp(`${setting} (\\d+)`).exec(config)?.[1] ?? keepalivedDefault);

  // keepalived begins the period only after the delay.
  const firstRepeatS =
    seconds("vrrp_garp_master_delay", 5) + seconds("vrrp_garp_master_refresh", Infinity);

  expect(firstRepeatS).toBe(1);
});
