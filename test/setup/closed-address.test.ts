import { readFileSync } from "node:fs";

import { expect, test } from "vitest";

import { closedAddress } from "./closed-address.js";

const portOf = (address: string) => Number(address.split(":")[1]);

test("the kernel gives the port of a closed address to no other socket", async () => {
  const range =
    process.platform === "linux"
      ? readFileSync("/proc/sys/net/ipv4/ip_local_port_range", "utf8")
      : "49152 65535";
  expect(portOf(await closedAddress())).toBeLessThan(Number.parseInt(range, 10));
});

test("no address is returned twice", async () => {
  const addresses = await Promise.all(Array.from({ length: 200 }, closedAddress));
  expect(new Set(addresses).size).toBe(200);
});
