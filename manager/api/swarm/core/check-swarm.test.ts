import { describe, expect, test } from "vitest";

import type { SwarmInitRequest } from "../../../../shared/docker-api/swarm-spec.js";
import { checkInit } from "./check-swarm.js";

const init = (request: SwarmInitRequest): (() => void) => {
  return () => checkInit({ ListenAddr: "0.0.0.0:2377", ...request });
};

describe("an init request", () => {
  test.each<SwarmInitRequest>([
    { DataPathPort: 0, DefaultAddrPool: [], SubnetSize: 24 },
    { DataPathPort: 1_024 },
    { DataPathPort: 49_151 },
    { DefaultAddrPool: ["10.0.0.0/8", "fd00::/16"] },
    { DefaultAddrPool: ["10.0.0.0/24"], SubnetSize: 29 },
    { SubnetSize: 77 }, // of no pool
  ])("accepts %j", (request) => {
    expect(init(request)).not.toThrow();
  });

  test.each<[SwarmInitRequest, string]>([
    [{ DataPathPort: 80 }, "Datapath port number is not in valid range (1024-49151) : 80"],
    [{ DataPathPort: 50_000 }, "Datapath port number is not in valid range (1024-49151) : 50000"],
    [{ DefaultAddrPool: ["10.0.0.0/8"], SubnetSize: 30 }, "subnet size is out of range: 30"],
    [{ DefaultAddrPool: ["fd00::/16"] }, "no IPv4 address pool among fd00::/16"],
    [{ DefaultAddrPool: ["10.0.0.0"] }, 'invalid CIDR: "10.0.0.0"'],
    [
      { DefaultAddrPool: ["10.0.0.0/26"] },
      'invalid CIDR: "10.0.0.0/26". Subnet size is too small for pool: 24',
    ],
  ])("rejects %j", (request, message) => {
    expect(init(request)).toThrow(message);
  });
});

test("a swarm cannot begin with an external CA", () => {
  const Spec = { CAConfig: { ExternalCAs: [{ Protocol: "cfssl", URL: "https://ca.test" }] } };
  expect(init({ Spec } as SwarmInitRequest)).toThrow("change to an external CA afterwards");
});
