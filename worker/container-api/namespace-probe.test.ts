import { expect, test } from "vitest";

import { backendsIn, probeNamespace } from "./namespace-probe.js";

test("the backends of a virtual address, from the output of nft", () => {
  const elements = (vip: string, backends: readonly string[]): unknown[] =>
    backends.map((backend, at) => [{ concat: [vip, at] }, backend]);
  const verdict = ["10.240.1.2", { goto: { target: "n2" } }];
  const listing = {
    nftables: [
      { metainfo: {} },
      { map: { name: "services", elem: [verdict] } },
      { map: { name: "m2", elem: elements("10.240.1.2", ["10.240.1.5", "10.240.1.6"]) } },
      { map: { name: "m1", elem: elements("10.240.1.9", ["10.240.1.7"]) } },
      { set: { name: "refused", elem: ["10.240.1.8"] } },
    ],
  };
  expect(backendsIn(listing, "10.240.1.2")).toEqual(["10.240.1.5", "10.240.1.6"]);
  expect(backendsIn(listing, "10.240.1.8")).toEqual([]);
  expect(backendsIn(listing, "10.240.1.1")).toBeUndefined();
});

test.each(["?port=0", "?port=80&addresses=example.org", "?port=80&vip=-x"])(
  "%s is refused before any program runs",
  async (query) => {
    await expect(probeNamespace(1, query)).rejects.toThrow(
      "expected a port and up to 100 addresses",
    );
  },
);
