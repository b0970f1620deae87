import { expect, test } from "vitest";

import type { NodeId } from "../../../shared/model/ids.js";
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
