import { expect, test } from "vitest";

import { firstSubnets } from "./task-attachments.js";

test("the first subnets are one of each address family", () => {
  const cidrs = ["10.1.0.0/24", "10.2.0.0/24", "fd00:1::/64", "10.3.0.0/24", "fd00:2::/64"];
  const subnets = cidrs.map((cidr) => ({ cidr, gateway: cidr.replace(/0?\/\d+$/, "1") }));
  expect(firstSubnets({ subnets })).toEqual([
    { cidr: "10.1.0.0/24", gateway: "10.1.0.1" },
    { cidr: "fd00:1::/64", gateway: "fd00:1::1" },
  ]);
});
