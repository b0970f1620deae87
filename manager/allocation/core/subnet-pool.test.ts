import { expect, test } from "vitest";

import { freeSubnet } from "./subnet-pool.js";

test.each([
  [["10.0.2.128/25", "10.0.1.0/24"], "10.0.3.0/24"],
  [["10.0.2.0/23", "10.0.2.0/25", "10.0.1.7/32"], "10.0.0.0/24"],
  [["10.0.0.0/24", "fd00::/8"], "10.0.1.0/24"],
  [["10.0.0.0/8"], undefined],
])("with %j taken, the next subnet is %s", (taken, subnet) => {
  expect(freeSubnet({ pools: ["10.0.0.0/22"], bits: 24, taken, startIndex: 5 })).toBe(subnet);
});

test("passing over taken subnets costs about as much as reading them", () => {
  const taken = Array.from({ length: 5_120 }, (_, at) => `10.${at >> 8}.${at % 256}.0/24`);
  const cpuMs = (startIndex: number): number => {
    const before = process.cpuUsage();
    expect(freeSubnet({ pools: ["10.0.0.0/8"], bits: 24, taken, startIndex })).toBe("10.20.0.0/24");
    return process.cpuUsage(before).user / 1000;
  };
  const readingMs = cpuMs(taken.length);
  expect(cpuMs(0)).toBeLessThan(200 + 2 * readingMs);
});
