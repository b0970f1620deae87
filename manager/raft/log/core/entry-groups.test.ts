import { expect, test } from "vitest";

import { groupEntries } from "./entry-groups.js";
import type { LogRecord } from "./record.js";

function entry(index: number, term = 1, bytes = 1): LogRecord {
  return { kind: "entry", entry: { kind: "data", index, term, data: new Uint8Array(bytes) } };
}

test.each<[string, LogRecord[], unknown[]]>([
  ["nothing", [entry(1), entry(2), entry(3)], [3]],
  ["another term", [entry(1), entry(2, 2), entry(3, 2)], [1, 2]],
  ["a replaced entry", [entry(1), entry(2), entry(2)], [2, 1]],
  ["another record", [entry(1), { kind: "reset", index: 1, term: 1 }, entry(2)], [1, "reset", 1]],
  ["its size", [entry(1, 1, 40_000), entry(2, 1, 40_000), entry(3)], [1, 2]],
  ["a large entry", [entry(1), entry(2, 1, 70_000), entry(3)], [1, "entry", 1]],
])("%s ends a group", (_, records, expected) => {
  const shapes = groupEntries(records).map((one) =>
    one.kind === "entry-group" ? one.contents.length : one.kind,
  );
  expect(shapes).toEqual(expected);
});
