import { expect, test } from "vitest";

import { PUBLIC_ADDRESS_LABEL, publicAddresses } from "./public-address.js";

test.each<readonly [string, string[] | undefined]>([
  ["11.0.0.1", ["11.0.0.1"]],
  ["::ffff:11.0.0.1", ["11.0.0.1"]],
  ["2a00::1", ["2a00::1"]],
  ...["10.0.0.1", "100.64.0.1", "127.0.0.1", "fd00::1", ""].map((one) => [one, undefined] as const),
])("without a label, a node at %j has %j", (address, expected) => {
  expect(publicAddresses({}, address)).toEqual(expected);
});

test.each<readonly [string, string[] | undefined]>([
  ["10.0.0.1, 2001:DB8:0::1", ["10.0.0.1", "2001:db8::1"]],
  ["none", []],
  ...["", "1", "010.0.0.1", "0.0.0.0", "::1", "2a00::1%eth0", "192.0.2.1/24", "example.com"].map(
    (one) => [one, undefined] as const,
  ),
])("the label %j gives %j", (label, expected) => {
  expect(publicAddresses({ [PUBLIC_ADDRESS_LABEL]: label }, "11.0.0.1")).toEqual(expected);
});
