import * as fc from "fast-check";
import { expect, test } from "vitest";

import { digestTable, tableChanges } from "../../kernel/core/table-changes.js";
import { removedBackends, vipTable } from "./vip-rules.js";

function elementsOf(table: ReturnType<typeof vipTable>, name: string): Record<string, string> {
  return Object.fromEntries(table.sets.get(name)?.elements ?? []);
}

test("services with the same number of backends share a map and a chain", () => {
  const table = vipTable("ip", [
    { vips: ["10.0.0.2"], backends: ["10.0.0.9", "10.0.0.8"] },
    { vips: ["10.0.0.3"], backends: ["10.0.0.7", "10.0.0.6"] },
    { vips: ["10.0.0.4"], backends: [] },
  ]);
  expect(elementsOf(table, "services")).toEqual({ "10.0.0.2": "goto n2", "10.0.0.3": "goto n2" });
  expect(elementsOf(table, "refused")).toEqual({ "10.0.0.4": "" });
  expect(elementsOf(table, "b2")).toEqual({
    "10.0.0.2 . 0": "10.0.0.8",
    "10.0.0.2 . 1": "10.0.0.9",
    "10.0.0.3 . 0": "10.0.0.6",
    "10.0.0.3 . 1": "10.0.0.7",
  });
  expect([...table.chains.keys()]).toEqual(["output", "refuse", "n2"]);
});

test("each address family has its own table", () => {
  const services = [{ vips: ["10.0.0.2", "fd00::2"], backends: ["10.0.0.9", "fd00::9"] }];
  expect(elementsOf(vipTable("ip", services), "b1")).toEqual({ "10.0.0.2 . 0": "10.0.0.9" });
  expect(elementsOf(vipTable("ip6", services), "b1")).toEqual({ "fd00::2 . 0": "fd00::9" });
});

test("every random number leads to a backend of the service, with equal shares", async () => {
  const services = fc.uniqueArray(
    fc.record({
      id: fc.integer({ min: 1, max: 20 }),
      backends: fc.uniqueArray(fc.integer({ min: 100, max: 120 }), { maxLength: 6 }),
    }),
    { selector: ({ id }) => id },
  );
  await fc.assert(
    fc.property(services, (some) => {
      const state = some.map(({ id, backends }) => {
        return { vips: [`10.0.0.${id}`], backends: backends.map((one) => `10.0.0.${one}`) };
      });
      const table = vipTable("ip", state);
      for (const { vips, backends } of state) {
        const [vip = ""] = vips;
        const count = backends.length;
        const elements = elementsOf(table, `b${count}`);
        const led = Array.from({ length: count }, (_, i) => elements[`${vip} . ${i}`]);
        expect(led.sort()).toEqual(backends.toSorted());
        expect(vip in elementsOf(table, "refused")).toBe(count === 0);
      }
    }),
  );
});

test("maps and chains without services are kept empty, so that no rule is deleted", () => {
  const before = vipTable("ip", [{ vips: ["10.0.0.2"], backends: ["10.0.0.8", "10.0.0.9"] }]);
  const after = vipTable("ip", [{ vips: ["10.0.0.2"], backends: ["10.0.0.9"] }], before);
  expect([...after.chains.keys()]).toEqual(["output", "refuse", "n2", "n1"]);
  expect(elementsOf(after, "b2")).toEqual({});
  const kinds = tableChanges(digestTable(before), after).map(({ kind }) => kind);
  expect(kinds.join()).not.toMatch(/flush|delete (chain|set)/);
});

test("UDP flows to removed backends are lost", () => {
  const before = vipTable("ip", [{ vips: ["10.0.0.2"], backends: ["10.0.0.8", "10.0.0.9"] }]);
  const after = vipTable("ip", [{ vips: ["10.0.0.2"], backends: ["10.0.0.9"] }]);
  expect(removedBackends(before, after)).toEqual([{ vip: "10.0.0.2", backend: "10.0.0.8" }]);
  expect(removedBackends(after, before)).toEqual([]);
  expect(removedBackends(undefined, after)).toEqual([]);
});
