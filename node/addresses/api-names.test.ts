import { expect, test } from "vitest";

import { apiNames, isApiName } from "./api-names.js";

test("a host is known by its addresses and names, not by those of its containers' networks", () => {
  const at = (interfaceName: string, address: string) =>
    ({ interfaceName, address, family: "IPv4", internal: false }) as const;
  const interfaces = [at("lo", "127.0.0.1"), at("eth0", "10.0.0.5"), at("docker0", "172.17.0.1")];
  expect(apiNames(["host1", "10.0.0.5", "my host"], interfaces)).toEqual([
    "10.0.0.5",
    "127.0.0.1",
    "host1",
    "localhost",
  ]);
});

test.each([
  ["skep.example.com", true],
  ["2001:db8::1", true],
  ["", false],
  ["tcp://skep", false],
  ["-x", false],
])("%j is a name: %s", (text, expected) => {
  expect(isApiName(text)).toBe(expected);
});
